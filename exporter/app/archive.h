// The continuous archive as a part of the daemon.
#pragma once

#include <memory>

#include "exporter/app/common.h"
#include "exporter/archive/archiver.h"
#include "exporter/backup/worker.h"
#include "exporter/config/config.h"
#include "exporter/etcd/cluster.h"
#include "exporter/health/data_watch.h"

namespace warden::app {

// Null without a section `backup.archive`.
std::shared_ptr<archive::Archiver> MakeArchiver(const config::ClusterConfig& config,
                                                const std::shared_ptr<etcd::Cluster>& cluster,
                                                const std::shared_ptr<backup::Worker>& worker,
                                                health::DataWatch& data_watch, const Env& env);

}  // namespace warden::app
