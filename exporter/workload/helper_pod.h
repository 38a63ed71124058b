// Inspects a member's pod, and builds the manifest of its helper pod. Does no I/O.
#pragma once

#include <cstdint>
#include <string>

#include "exporter/base/json.h"
#include "exporter/machine/workload_etcd.h"

namespace warden::workload {

// A suffix that makes an image name invalid, so that the kubelet cannot start the container.
inline constexpr std::string_view kStopMark = "#stopped-by-etcd-warden";
inline constexpr const char* kAgentContainer = "etcd-warden";

struct HelperImage {
  std::string name;
  ParsedJson pull_secrets = {};
};

// `spec` is that of a pod. kFailedPrecondition: it is not clear which container runs etcd.
Result<ParsedJson> FindEtcdContainer(const ParsedJson& spec);
// The image of the container, without kStopMark.
std::string ImageOf(const ParsedJson& container);
// Whether the container has a preStop hook that does more than sleep.
bool HasStopHook(const ParsedJson& container);

// Does not set the stop, start and log commands that are suggested to the user.
machine::WorkloadEtcd DescribeEtcdOfPod(const ParsedJson& pod, const ParsedJson& container);

// False if the manifest shows that the data is lost with the pod.
bool MayKeepData(const ParsedJson& pod, const ParsedJson& container);

// Whether the pod runs the etcd-warden daemon, under any name.
bool IsDaemonPod(const ParsedJson& pod);
std::string FindDaemonConfig(const ParsedJson& pod);
bool IsHelperPod(const ParsedJson& pod);

std::string HelperNameOf(const std::string& pod_name);
// The helper runs on the pod's node, with its volumes, environment and security settings, but
// without its labels and its token. The pod owns it, so it never keeps a PVC in use after the pod
// is gone. If the pod does not exist, the helper is scheduled in its place and the StatefulSet owns
// it.
ParsedJson MakeHelperPod(const ParsedJson& pod, const ParsedJson& container,
                         const HelperImage& image);

// The agent's largest job is to run an etcd on the member's data, so it gets the member's limits.
enum class HelperSize : std::uint8_t {
  kSmall,         // no requests, so that it fits on a full node
  kSameAsMember,  // the member's resources in both containers, which satisfies a LimitRange
};
ParsedJson WithResources(ParsedJson helper, const ParsedJson& container, HelperSize size);

}  // namespace warden::workload
