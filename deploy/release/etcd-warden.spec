# The package for RHEL, its relatives, Amazon Linux and SUSE. `pack` defines `content`, the unpacked release
# archive, and `package_version`.
Name: etcd-warden
Version: %{package_version}
Release: 1
Summary: Monitoring, backup and disaster recovery for etcd
License: Apache-2.0
Requires(pre): /usr/sbin/useradd
Recommends: ca-certificates
Recommends: tzdata

# The program is finished: it is neither stripped nor searched for libraries.
AutoReqProv: no
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
# The same commit gives the same package.
%global _buildhost localhost
%global use_source_date_epoch_as_buildtime 1
%global clamp_mtime_to_source_date_epoch 1
# Every rpm since RHEL 6 unpacks it.
%global _binary_payload w6.xzdio

%description
etcd-warden exports Prometheus metrics for every member of an etcd cluster and
diagnoses failures. It takes verified snapshots on a schedule, on demand or
when an alert fires, uploads them to off-site storage, and tests restores.

Its commands recover from quorum loss, replace failed members, restore
deleted keys, and roll a cluster back to a point in time.

The service needs systemd 239 or later.

Off-site copies need rclone, encryption needs age, and restore tests need an
etcd binary.

%install
install -D -m 755 %{content}/etcd-warden %{buildroot}/usr/bin/etcd-warden
install -D -m 644 %{content}/etcd-warden.service %{buildroot}/usr/lib/systemd/system/etcd-warden.service
install -D -m 640 %{content}/etcd-warden.yaml %{buildroot}/etc/etcd-warden/etcd-warden.yaml
install -D -m 644 %{content}/default %{buildroot}/etc/default/etcd-warden
install -d %{buildroot}/var/lib/etcd-warden
cp -r %{content}/share %{buildroot}/usr/

%pre
# The package gives /var/lib/etcd-warden to the service's user, which would lock out the chart's pod.
if [ "$1" -eq 1 ] &&
  ls -d /var/lib/etcd-warden/* /var/lib/kubelet/pods/*/containers/etcd-warden >/dev/null 2>&1 &&
  [ "$(stat -L -c %%U /var/lib/etcd-warden)" != etcd-warden ]; then
  echo "etcd-warden: the package would lock a pod out of /var/lib/etcd-warden; copy only the binary" >&2
  exit 1
fi
getent group etcd-warden >/dev/null || groupadd --system etcd-warden
getent passwd etcd-warden >/dev/null ||
  useradd --system --gid etcd-warden --home-dir /var/lib/etcd-warden --no-create-home \
    --shell /sbin/nologin etcd-warden

%post
[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload
[ "$1" -gt 1 ] || systemctl preset etcd-warden.service || :

%preun
[ "$1" -eq 0 ] && [ -d /run/systemd/system ] || exit 0
systemctl disable --now etcd-warden.service || :

%postun
[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload
[ "$1" -eq 0 ] || systemctl try-restart etcd-warden.service

%files
/usr/bin/etcd-warden
/usr/lib/systemd/system/etcd-warden.service
/usr/share/etcd-warden
/usr/share/doc/etcd-warden
/usr/share/man/man1/etcd-warden.1
/usr/share/bash-completion/completions/etcd-warden
/usr/share/zsh/site-functions/_etcd-warden
/usr/share/fish/vendor_completions.d/etcd-warden.fish
%dir %attr(0750, root, etcd-warden) /etc/etcd-warden
%config(noreplace) %attr(0640, root, etcd-warden) /etc/etcd-warden/etcd-warden.yaml
%config(noreplace) /etc/default/etcd-warden
%dir %attr(0700, etcd-warden, etcd-warden) /var/lib/etcd-warden
