// Selects the files that the kubelet starts from, and those that `kubeadm upgrade` reads with them.
#pragma once

#include "exporter/host_files/selection.h"

namespace warden::host_files {

// Also adds the kubelet's manifest directory, if that is not the usual one.
void AddKubelet(Files& files, Selection& selection);

}  // namespace warden::host_files
