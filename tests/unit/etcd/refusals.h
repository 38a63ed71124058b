// What etcd answers instead of doing what it was asked for.
#pragma once

#include <grpcpp/support/status.h>

namespace warden::etcd {

inline const grpc::Status kNoToken(grpc::StatusCode::INVALID_ARGUMENT,
                                   "etcdserver: user name is empty");
inline const grpc::Status kBadToken(grpc::StatusCode::UNAUTHENTICATED,
                                    "etcdserver: invalid auth token");
inline const grpc::Status kBadTokenBefore36(grpc::StatusCode::UNKNOWN, "auth: invalid auth token");
inline const grpc::Status kNoRight(grpc::StatusCode::PERMISSION_DENIED,
                                   "etcdserver: permission denied");
inline const grpc::Status kNoRightBefore36(grpc::StatusCode::UNKNOWN, "auth: permission denied");
inline const grpc::Status kTimedOut(grpc::StatusCode::UNAVAILABLE, "etcdserver: request timed out");
inline const grpc::Status kLeaderChanged(grpc::StatusCode::UNAVAILABLE,
                                         "etcdserver: leader changed");

}  // namespace warden::etcd
