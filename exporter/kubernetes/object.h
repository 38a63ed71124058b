// The part of an object of Kubernetes that decides whether Kubernetes deletes it again.
//
// The API server stores an object as JSON, or as "k8s\0" and a Protobuf message:
// https://kubernetes.io/docs/reference/using-api/api-concepts/#protobuf-encoding
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace warden::kubernetes {

inline constexpr std::string_view kProtobufMark("k8s\0", 4);

// The bytes of a field of a Protobuf message; empty if there is none.
std::string_view BytesOf(std::string_view message, std::uint32_t number);

struct Owner {
  std::string kind;
  std::string name;
  std::string uid;
};

struct Object {
  std::string name_space;  // empty: the object is in none
  std::string uid;
  bool is_being_deleted = false;  // a deletion has begun, and waits for finalizers
  std::vector<Owner> owners;
};

// nullopt: the value is not an object with metadata, or it is encrypted.
std::optional<Object> ParseObject(std::string_view value);

// Both are fast enough for every write of a cluster.
bool IsBeingDeleted(std::string_view value);
bool IsFinishedPod(std::string_view pod);

}  // namespace warden::kubernetes
