# Adds etcd-warden to a Compose project that runs etcd. See docs/platforms/compose.md.
services:
  etcd-warden:
    image: ${ETCD_WARDEN_IMAGE:-localhost/etcd-warden:0.3.0}
    hostname: etcd-warden # `doctor` prints it as the scrape target
    restart: unless-stopped
    # If etcd is not on the project's default network, list its network here:
    # networks: [apisix]
    ports:
      # The port is unauthenticated, so it is published on localhost only.
      - 127.0.0.1:12379:12379
    env_file: etcd-warden/s3.env
    volumes:
      # Files are mounted individually, so UID 65532 can read them while their directory stays private on the host.
      - type: bind
        source: ./etcd-warden/etcd-warden.yaml
        target: /etc/etcd-warden/etcd-warden.yaml
        read_only: true
        bind: {create_host_path: false, selinux: z}
      - type: bind
        source: ./etcd-warden/recovery.key
        target: /etc/etcd-warden/recovery.key
        read_only: true
        bind: {create_host_path: false, selinux: z}
      - type: volume
        source: etcd-warden
        target: /var/lib/etcd-warden
    # Commands write undo files and reports to the working directory.
    working_dir: /var/lib/etcd-warden
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: [no-new-privileges]
    stop_grace_period: 60s

volumes:
  etcd-warden:
