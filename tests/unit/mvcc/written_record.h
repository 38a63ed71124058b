// A record of the bucket `key`, as a test writes it and as the code under test reads it.
#pragma once

#include <string>

#include "exporter/mvcc/record.h"
#include "tests/unit/support/bolt_builder.h"

namespace warden::testing {

struct Written {
  mvcc::Revision revision;
  std::string prefix;  // of the key
  KeyValueFields fields;
  bool is_tombstone = false;

  std::string Key() const {
    return is_tombstone ? TombstoneKey(revision.main, revision.sub)
                        : RevisionKey(revision.main, revision.sub);
  }
  std::string Value() const { return only_raises_revision() ? "" : KeyValue(fields); }
  bool only_raises_revision() const { return fields.key.empty(); }
  mvcc::Record Parsed() const {
    return {.revision = revision,
            .is_tombstone = is_tombstone,
            .key = fields.key,
            .value = fields.value,
            .create_revision = fields.create_revision,
            .version = fields.version,
            .lease = fields.lease};
  }
};

}  // namespace warden::testing
