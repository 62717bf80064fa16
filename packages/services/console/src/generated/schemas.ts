// Written by tools/gen-console-api.ts. Do not edit.
export const schemas: Readonly<Record<string, object>> = {
  "Int64": {
    "type": "string",
    "description": "A 64-bit integer as text, because JavaScript's numbers lose digits from 2^53 on."
  },
  "Role": {
    "anyOf": [
      {
        "const": "viewer"
      },
      {
        "const": "editor"
      },
      {
        "const": "admin"
      }
    ]
  },
  "Permission": {
    "anyOf": [
      {
        "const": "read"
      },
      {
        "const": "write"
      },
      {
        "const": "read-sensitive"
      },
      {
        "const": "administer"
      }
    ],
    "description": "What an operation requires. `write` and `administer` change something."
  },
  "Access": {
    "type": "object",
    "properties": {
      "role": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Role"
          },
          {
            "type": "null"
          }
        ],
        "description": "null if no roles apply to this user."
      },
      "isReadOnly": {
        "type": "boolean"
      }
    },
    "required": [
      "role",
      "isReadOnly"
    ],
    "description": "The console's own restrictions, which apply in addition to the cluster's ACLs."
  },
  "Overview": {
    "type": "object",
    "properties": {
      "time": {
        "type": "number"
      },
      "clusterId": {
        "type": "string"
      },
      "bootstrap": {
        "type": "string",
        "description": "The bootstrap address for clients."
      },
      "command": {
        "type": "string",
        "description": "How the user invokes the CLI, such as `npx ottla`."
      },
      "user": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "The logged-in principal, such as `User:alice`. null without authentication."
      },
      "displayName": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "The user's name at the identity provider. Users can often edit it, so it is only for display."
      },
      "access": {
        "$ref": "#/components/schemas/Access"
      },
      "isDemoRunning": {
        "type": "boolean"
      },
      "brokers": {
        "type": "number"
      },
      "topics": {
        "type": "number"
      },
      "partitions": {
        "type": "number"
      },
      "groups": {
        "type": "number"
      },
      "hasAllGroups": {
        "type": "boolean",
        "description": "False if groups may be missing, because a broker does not respond."
      },
      "hasUnknownLag": {
        "type": "boolean",
        "description": "True if a group may be behind without appearing in `problems`."
      },
      "hasHiddenTopics": {
        "type": "boolean",
        "description": "True if ACLs hide topics from this user. The counts and problems then cover only the others."
      },
      "isClusterDenied": {
        "type": "boolean",
        "description": "True if the user has no DESCRIBE permission on the cluster. Whether ACLs hide topics is then unknown."
      },
      "problems": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/Problem"
        },
        "description": "Most severe first."
      },
      "unchecked": {
        "type": "array",
        "items": {
          "type": "string"
        },
        "description": "The checks that could not run, each with its reason. `problems` is complete only if there are none."
      },
      "activeAlerts": {
        "type": "number",
        "description": "The number of active alerts without a delay. It includes those that cannot be checked at present."
      },
      "readers": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/GroupRow"
        },
        "description": "The groups that are furthest behind."
      },
      "events": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/ClusterEvent"
        },
        "description": "Newest first."
      },
      "load": {
        "$ref": "#/components/schemas/Load"
      },
      "silent": {
        "type": "array",
        "items": {
          "type": "number"
        },
        "description": "Ids of brokers that are unresponsive but not fenced. Their data is missing from the totals."
      },
      "outage": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Outage"
          },
          {
            "type": "null"
          }
        ],
        "description": "null while the cluster is reachable. Otherwise all other fields date from `since`."
      }
    },
    "required": [
      "time",
      "clusterId",
      "bootstrap",
      "command",
      "user",
      "displayName",
      "access",
      "isDemoRunning",
      "brokers",
      "topics",
      "partitions",
      "groups",
      "hasAllGroups",
      "hasUnknownLag",
      "hasHiddenTopics",
      "isClusterDenied",
      "problems",
      "unchecked",
      "activeAlerts",
      "readers",
      "events",
      "load",
      "silent",
      "outage"
    ]
  },
  "Outage": {
    "type": "object",
    "properties": {
      "since": {
        "type": "number"
      },
      "message": {
        "type": "string"
      }
    },
    "required": [
      "since",
      "message"
    ]
  },
  "ProblemKind": {
    "anyOf": [
      {
        "const": "offline"
      },
      {
        "const": "broker"
      },
      {
        "const": "controller"
      },
      {
        "const": "directory"
      },
      {
        "const": "disk"
      },
      {
        "const": "replicas"
      },
      {
        "const": "behind"
      },
      {
        "const": "stopped"
      },
      {
        "const": "out-of-range"
      },
      {
        "const": "failed-records"
      },
      {
        "const": "data-loss"
      },
      {
        "const": "damage"
      },
      {
        "const": "tiering"
      },
      {
        "const": "uploads"
      },
      {
        "const": "hanging-transaction"
      },
      {
        "const": "long-transaction"
      },
      {
        "const": "hot-partition"
      },
      {
        "const": "mirror-failed"
      },
      {
        "const": "mirror-waiting"
      },
      {
        "const": "mirror-lag"
      },
      {
        "const": "mirror-contact"
      },
      {
        "const": "connector"
      },
      {
        "const": "worker"
      }
    ]
  },
  "Problem": {
    "type": "object",
    "properties": {
      "kind": {
        "$ref": "#/components/schemas/ProblemKind"
      },
      "isBad": {
        "type": "boolean"
      },
      "subject": {
        "type": "string",
        "description": "A topic, a group, a connector, a mirror or the id of a broker."
      },
      "text": {
        "type": "string"
      },
      "since": {
        "type": "number",
        "description": "When the cluster says that it began, or else when the console first saw it."
      }
    },
    "required": [
      "kind",
      "isBad",
      "subject",
      "text",
      "since"
    ]
  },
  "ClusterEvent": {
    "type": "object",
    "properties": {
      "time": {
        "type": "number"
      },
      "kind": {
        "anyOf": [
          {
            "const": "topic"
          },
          {
            "const": "group"
          },
          {
            "const": "broker"
          }
        ]
      },
      "subject": {
        "type": "string",
        "description": "The name of the topic or group, or the id of the broker."
      },
      "text": {
        "type": "string",
        "description": "What happened to it: `created`."
      }
    },
    "required": [
      "time",
      "kind",
      "subject",
      "text"
    ]
  },
  "TimeSeries": {
    "type": "array",
    "items": {
      "anyOf": [
        {
          "type": "number"
        },
        {
          "type": "null"
        }
      ]
    },
    "description": "The last ten minutes in 30 equal buckets, newest last. null means unknown."
  },
  "Load": {
    "type": "object",
    "properties": {
      "written": {
        "$ref": "#/components/schemas/TimeSeries",
        "description": "Records per second."
      },
      "read": {
        "$ref": "#/components/schemas/TimeSeries"
      },
      "unread": {
        "$ref": "#/components/schemas/TimeSeries",
        "description": "The total consumer lag, in records."
      },
      "stored": {
        "$ref": "#/components/schemas/TimeSeries",
        "description": "Bytes of all replicas."
      },
      "disk": {
        "$ref": "#/components/schemas/TimeSeries",
        "description": "How full the fullest disk is, from 0 to 1."
      },
      "latencyMs": {
        "$ref": "#/components/schemas/TimeSeries",
        "description": "The round-trip time of a small request, in ms."
      }
    },
    "required": [
      "written",
      "read",
      "unread",
      "stored",
      "disk",
      "latencyMs"
    ]
  },
  "TopicRow": {
    "type": "object",
    "properties": {
      "name": {
        "type": "string"
      },
      "isInternal": {
        "type": "boolean"
      },
      "isDeadLetter": {
        "type": "boolean",
        "description": "True for a dead letter topic."
      },
      "mirror": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "The name of the mirror that makes it read-only. null if there is none, or if the user may not see mirrors."
      },
      "partitions": {
        "type": "number"
      },
      "replicas": {
        "type": "number"
      },
      "records": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Int64"
          },
          {
            "type": "null"
          }
        ],
        "description": "Offsets between the start and the end. Compaction and transactions leave gaps, so there may be fewer records. null if unknown."
      },
      "bytes": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Int64"
          },
          {
            "type": "null"
          }
        ],
        "description": "The size without replication."
      },
      "written": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "Records per second."
      },
      "recent": {
        "$ref": "#/components/schemas/TimeSeries"
      },
      "lastWrite": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "When the console last saw an end offset advance. Until it has, the newest record timestamp."
      },
      "cleanup": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "`delete`, `compact` or both."
      },
      "retentionMs": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Int64"
          },
          {
            "type": "null"
          }
        ]
      },
      "retentionBytes": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Int64"
          },
          {
            "type": "null"
          }
        ]
      },
      "groups": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "null if the console does not know all groups, because a broker does not respond."
      },
      "lagMs": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "The largest time lag among its groups."
      },
      "health": {
        "anyOf": [
          {
            "const": "ok"
          },
          {
            "const": "missing replicas"
          },
          {
            "const": "offline"
          }
        ]
      }
    },
    "required": [
      "name",
      "isInternal",
      "isDeadLetter",
      "mirror",
      "partitions",
      "replicas",
      "records",
      "bytes",
      "written",
      "recent",
      "lastWrite",
      "cleanup",
      "retentionMs",
      "retentionBytes",
      "groups",
      "lagMs",
      "health"
    ]
  },
  "TopicList": {
    "type": "object",
    "properties": {
      "time": {
        "type": "number"
      },
      "topics": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/TopicRow"
        }
      }
    },
    "required": [
      "time",
      "topics"
    ]
  },
  "GroupStatus": {
    "anyOf": [
      {
        "const": "keeps up"
      },
      {
        "const": "not late yet"
      },
      {
        "const": "behind"
      },
      {
        "const": "stopped"
      },
      {
        "const": "out of range"
      },
      {
        "const": "no members"
      },
      {
        "const": "rebalancing"
      },
      {
        "const": "no commits"
      },
      {
        "const": "unknown"
      }
    ],
    "description": "`not late yet`: the lag grows, but it is still below the limit of the group. `no commits`: the group has never committed. `unknown`: what is known of the lag shows no problem, but the rest might."
  },
  "GroupRow": {
    "type": "object",
    "properties": {
      "id": {
        "type": "string"
      },
      "type": {
        "type": "string",
        "description": "Classic, Consumer, Share or Streams."
      },
      "status": {
        "$ref": "#/components/schemas/GroupStatus"
      },
      "members": {
        "type": "number"
      },
      "topics": {
        "type": "array",
        "items": {
          "type": "string"
        }
      },
      "unread": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Int64"
          },
          {
            "type": "null"
          }
        ]
      },
      "lagMs": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "The age of the oldest unread record. null if unknown."
      },
      "isPartial": {
        "type": "boolean",
        "description": "True if the lag of a partition is unknown. `unread` and `lagMs` are then null, or lower bounds."
      },
      "lateMs": {
        "type": "number",
        "description": "The time lag at which the group counts as behind. It is higher for groups that commit infrequently."
      },
      "trend": {
        "anyOf": [
          {
            "const": "grows"
          },
          {
            "const": "shrinks"
          },
          {
            "const": "steady"
          },
          {
            "type": "null"
          }
        ],
        "description": "The direction of the lag. null until there are enough samples."
      },
      "recent": {
        "$ref": "#/components/schemas/TimeSeries",
        "description": "Time lag in seconds."
      }
    },
    "required": [
      "id",
      "type",
      "status",
      "members",
      "topics",
      "unread",
      "lagMs",
      "isPartial",
      "lateMs",
      "trend",
      "recent"
    ]
  },
  "GroupList": {
    "type": "object",
    "properties": {
      "time": {
        "type": "number"
      },
      "groups": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/GroupRow"
        }
      }
    },
    "required": [
      "time",
      "groups"
    ]
  },
  "ApiFailure": {
    "type": "object",
    "properties": {
      "error": {
        "type": "object",
        "properties": {
          "code": {
            "type": "string"
          },
          "message": {
            "type": "string"
          },
          "offset": {
            "type": "number",
            "description": "For invalid SQL: the character offset in the submitted statements."
          }
        },
        "required": [
          "code",
          "message"
        ]
      }
    },
    "required": [
      "error"
    ]
  },
  "TopicPage": {
    "type": "object",
    "properties": {
      "time": {
        "type": "number"
      },
      "topicId": {
        "type": "string",
        "description": "Distinguishes the topic from an earlier one with the same name."
      },
      "topic": {
        "$ref": "#/components/schemas/TopicRow"
      },
      "parts": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/PartitionRow"
        }
      },
      "readers": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/GroupRow"
        },
        "description": "How far each group is behind in this topic."
      },
      "load": {
        "$ref": "#/components/schemas/TopicLoad"
      },
      "backup": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/LastBackup"
          },
          {
            "type": "null"
          }
        ],
        "description": "The latest backup that contains this topic. null if the user can read no such backup report."
      }
    },
    "required": [
      "time",
      "topicId",
      "topic",
      "parts",
      "readers",
      "load",
      "backup"
    ]
  },
  "LastBackup": {
    "type": "object",
    "properties": {
      "url": {
        "type": "string"
      },
      "atMs": {
        "type": "number",
        "description": "The point in time that the backup captures, in ms since 1970."
      }
    },
    "required": [
      "url",
      "atMs"
    ]
  },
  "TopicLoad": {
    "type": "object",
    "properties": {
      "written": {
        "$ref": "#/components/schemas/TimeSeries",
        "description": "Records per second over the last ten minutes, in 120 buckets. `read` sums the commits of all groups."
      },
      "read": {
        "$ref": "#/components/schemas/TimeSeries"
      },
      "byPartition": {
        "type": "array",
        "items": {
          "anyOf": [
            {
              "type": "number"
            },
            {
              "type": "null"
            }
          ]
        },
        "description": "The records appended to each partition since `since`. null if its leader did not respond."
      },
      "since": {
        "type": "number"
      }
    },
    "required": [
      "written",
      "read",
      "byPartition",
      "since"
    ],
    "description": "A topic's produce and consume rates."
  },
  "PartitionRow": {
    "type": "object",
    "properties": {
      "partition": {
        "type": "number"
      },
      "leader": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "The id of a broker. null if the partition is offline."
      },
      "replicas": {
        "type": "array",
        "items": {
          "type": "number"
        }
      },
      "inSync": {
        "type": "array",
        "items": {
          "type": "number"
        },
        "description": "The in-sync replicas (ISR)."
      },
      "outOfSync": {
        "type": "array",
        "items": {
          "type": "object",
          "properties": {
            "brokerId": {
              "type": "number"
            },
            "condition": {
              "anyOf": [
                {
                  "const": "lagging"
                },
                {
                  "const": "slow"
                },
                {
                  "const": "unverified"
                },
                {
                  "const": "rebuilding"
                },
                {
                  "const": "full"
                },
                {
                  "const": "damaged"
                },
                {
                  "const": "offline"
                },
                {
                  "const": "down"
                },
                {
                  "type": "null"
                }
              ],
              "description": "`down` if the broker does not run. null if it has declared no condition, as with Apache Kafka."
            }
          },
          "required": [
            "brokerId",
            "condition"
          ]
        },
        "description": "The other replicas, or all if there is no leader."
      },
      "start": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Int64"
          },
          {
            "type": "null"
          }
        ],
        "description": "The first offset, and the offset of the next record. null if the leader does not respond."
      },
      "end": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Int64"
          },
          {
            "type": "null"
          }
        ]
      },
      "bytes": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Int64"
          },
          {
            "type": "null"
          }
        ],
        "description": "The size on the broker's local disk."
      },
      "remoteBytes": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Int64"
          },
          {
            "type": "null"
          }
        ],
        "description": "The bytes in the object store, and the records that are not there yet. null without tiered storage, or without READ on `__remote_log_metadata`."
      },
      "uploadLag": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Int64"
          },
          {
            "type": "null"
          }
        ]
      }
    },
    "required": [
      "partition",
      "leader",
      "replicas",
      "inSync",
      "outOfSync",
      "start",
      "end",
      "bytes",
      "remoteBytes",
      "uploadLag"
    ]
  },
  "Settings": {
    "type": "object",
    "properties": {
      "entries": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/Setting"
        }
      }
    },
    "required": [
      "entries"
    ]
  },
  "Setting": {
    "type": "object",
    "properties": {
      "name": {
        "type": "string"
      },
      "value": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "null for secrets, and if there is no value."
      },
      "origin": {
        "type": "string",
        "description": "Where the value comes from: `topic`, `connector`, `dynamic-broker`, `static-broker`, `default` and so on."
      },
      "isReadOnly": {
        "type": "boolean"
      },
      "isSecret": {
        "type": "boolean"
      },
      "explanation": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ]
      },
      "warning": {
        "type": "string",
        "description": "Only for a setting of a connector that has no effect."
      }
    },
    "required": [
      "name",
      "value",
      "origin",
      "isReadOnly",
      "isSecret",
      "explanation"
    ]
  },
  "GroupPage": {
    "type": "object",
    "properties": {
      "time": {
        "type": "number"
      },
      "group": {
        "$ref": "#/components/schemas/GroupRow"
      },
      "state": {
        "type": "string",
        "description": "The group state as Kafka reports it."
      },
      "assignor": {
        "type": "string"
      },
      "coordinator": {
        "type": "number",
        "description": "The broker id of the group coordinator."
      },
      "members": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/MemberRow"
        }
      },
      "parts": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/GroupPartition"
        }
      },
      "deadLetters": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "The topic for records that a share group could not process. null if it has none."
      },
      "deliveries": {
        "anyOf": [
          {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/Deliveries"
            }
          },
          {
            "type": "null"
          }
        ],
        "description": "For a share group, the lowest count first. null if unknown: only the leaders of the partitions know it."
      },
      "hasTopology": {
        "type": "boolean",
        "description": "True if the group is an application of `ottla/streams` that reports its steps."
      },
      "caughtUpInMs": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "The estimated time until the lag is zero. null if the lag is not shrinking."
      },
      "expiresInMs": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "When retention removes the oldest unread record, in ms from now. null if never, or unknown."
      },
      "neverExpires": {
        "type": "boolean",
        "description": "True if retention is known to remove none of the unread records."
      },
      "outOfRange": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "Set if a committed offset is outside its log: `has missed up to 90 deleted records of orders-0.`"
      },
      "behind": {
        "$ref": "#/components/schemas/TimeSeries",
        "description": "The last ten minutes in 120 buckets."
      },
      "written": {
        "$ref": "#/components/schemas/TimeSeries"
      },
      "read": {
        "$ref": "#/components/schemas/TimeSeries"
      }
    },
    "required": [
      "time",
      "group",
      "state",
      "assignor",
      "coordinator",
      "members",
      "parts",
      "deadLetters",
      "deliveries",
      "hasTopology",
      "caughtUpInMs",
      "expiresInMs",
      "neverExpires",
      "outOfRange",
      "behind",
      "written",
      "read"
    ]
  },
  "Topology": {
    "type": "object",
    "properties": {
      "threads": {
        "type": "number",
        "description": "0 if the application is not running, in which case `steps` comes from its last report."
      },
      "tasks": {
        "type": "number"
      },
      "steps": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/Step"
        },
        "description": "Parents come before their children."
      }
    },
    "required": [
      "threads",
      "tasks",
      "steps"
    ],
    "description": "The processor nodes of a Streams application, with metrics summed over its threads."
  },
  "Step": {
    "type": "object",
    "properties": {
      "name": {
        "type": "string"
      },
      "type": {
        "anyOf": [
          {
            "const": "source"
          },
          {
            "const": "processor"
          },
          {
            "const": "sink"
          }
        ]
      },
      "subTopology": {
        "type": "number"
      },
      "parents": {
        "type": "array",
        "items": {
          "type": "string"
        },
        "description": "The names of the steps before it."
      },
      "topics": {
        "type": "array",
        "items": {
          "type": "string"
        },
        "description": "What a source reads, or a sink writes."
      },
      "stores": {
        "type": "array",
        "items": {
          "type": "string"
        }
      },
      "records": {
        "type": "number",
        "description": "Records received since the threads started. `rate` is per second."
      },
      "rate": {
        "type": "number"
      },
      "dropped": {
        "type": "number",
        "description": "Late or failed records."
      },
      "lag": {
        "type": "number",
        "description": "For a source, the records in its topics that are not processed. For other steps, the records that wait for an async function."
      },
      "isLagStale": {
        "type": "boolean",
        "description": "True if the real lag may be higher, because no broker has recently confirmed the end of a partition."
      }
    },
    "required": [
      "name",
      "type",
      "subTopology",
      "parents",
      "topics",
      "stores",
      "records",
      "rate",
      "dropped",
      "lag",
      "isLagStale"
    ]
  },
  "MemberRow": {
    "type": "object",
    "properties": {
      "id": {
        "type": "string"
      },
      "clientId": {
        "type": "string"
      },
      "host": {
        "type": "string"
      },
      "instanceId": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "The `group.instance.id`."
      },
      "partitions": {
        "type": "number"
      },
      "assigned": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/AssignedPartitions"
        }
      }
    },
    "required": [
      "id",
      "clientId",
      "host",
      "instanceId",
      "partitions",
      "assigned"
    ]
  },
  "AssignedPartitions": {
    "type": "object",
    "properties": {
      "topic": {
        "type": "string"
      },
      "partitions": {
        "type": "array",
        "items": {
          "type": "number"
        }
      }
    },
    "required": [
      "topic",
      "partitions"
    ]
  },
  "RebalanceList": {
    "type": "object",
    "properties": {
      "time": {
        "type": "number"
      },
      "since": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "The start of the observed period. null if the coordinator has not described the group yet."
      },
      "rebalances": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/Rebalance"
        },
        "description": "Newest first."
      }
    },
    "required": [
      "time",
      "since",
      "rebalances"
    ],
    "description": "The rebalances of a group that this console has seen. Brokers keep no such list."
  },
  "Rebalance": {
    "type": "object",
    "properties": {
      "time": {
        "type": "number",
        "description": "When the console saw it first."
      },
      "isOver": {
        "type": "boolean"
      },
      "atLeastMs": {
        "type": "number",
        "description": "The console polls, so it knows only bounds on the duration. `atMostMs` is null unless it observed both ends."
      },
      "atMostMs": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ]
      },
      "joined": {
        "$ref": "#/components/schemas/MemberSample"
      },
      "left": {
        "$ref": "#/components/schemas/MemberSample"
      },
      "members": {
        "type": "number",
        "description": "The number of members after the rebalance."
      },
      "moved": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "The number of reassigned partitions. null unless the console observed both ends."
      }
    },
    "required": [
      "time",
      "isOver",
      "atLeastMs",
      "atMostMs",
      "joined",
      "left",
      "members",
      "moved"
    ]
  },
  "MemberSample": {
    "type": "object",
    "properties": {
      "count": {
        "type": "number"
      },
      "names": {
        "type": "array",
        "items": {
          "type": "string"
        },
        "description": "The first few members, identified by `group.instance.id` or else by client id."
      }
    },
    "required": [
      "count",
      "names"
    ]
  },
  "GroupPartition": {
    "type": "object",
    "properties": {
      "topic": {
        "type": "string"
      },
      "partition": {
        "type": "number"
      },
      "committed": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Int64"
          },
          {
            "type": "null"
          }
        ],
        "description": "The offset of the next record for the group. null if it has committed none."
      },
      "end": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Int64"
          },
          {
            "type": "null"
          }
        ],
        "description": "null if the leader does not respond."
      },
      "unread": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Int64"
          },
          {
            "type": "null"
          }
        ],
        "description": "null without `end`, if the committed offset is beyond it, and if the partition has records but no commit."
      },
      "lagMs": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ]
      },
      "inFlight": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "Records that share group members have acquired but not acknowledged. null if unknown."
      },
      "memberId": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "The member that reads the partition."
      }
    },
    "required": [
      "topic",
      "partition",
      "committed",
      "end",
      "unread",
      "lagMs",
      "inFlight",
      "memberId"
    ]
  },
  "ResetPlan": {
    "type": "object",
    "properties": {
      "offsets": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/PlannedPosition"
        }
      }
    },
    "required": [
      "offsets"
    ],
    "description": "What a reset would change."
  },
  "PlannedPosition": {
    "type": "object",
    "properties": {
      "topic": {
        "type": "string"
      },
      "partition": {
        "type": "number"
      },
      "before": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Int64"
          },
          {
            "type": "null"
          }
        ]
      },
      "offset": {
        "$ref": "#/components/schemas/Int64"
      }
    },
    "required": [
      "topic",
      "partition",
      "before",
      "offset"
    ]
  },
  "ClusterPage": {
    "type": "object",
    "properties": {
      "time": {
        "type": "number"
      },
      "clusterId": {
        "type": "string"
      },
      "brokers": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/BrokerRow"
        }
      },
      "directories": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/DirectoryRow"
        },
        "description": "The log directories of the responsive brokers. Empty if the user is not authorized."
      },
      "quorum": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/QuorumState"
          },
          {
            "type": "null"
          }
        ],
        "description": "null for clusters with ZooKeeper, without the permission, or if the controllers do not respond."
      },
      "quorumFailure": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "Why the controllers did not respond. null if they did."
      },
      "features": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/FeatureRow"
        }
      }
    },
    "required": [
      "time",
      "clusterId",
      "brokers",
      "directories",
      "quorum",
      "quorumFailure",
      "features"
    ]
  },
  "BrokerRow": {
    "type": "object",
    "properties": {
      "id": {
        "type": "number"
      },
      "address": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "null for a dead broker of Kafka 3, which does not list fenced brokers."
      },
      "rack": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ]
      },
      "isAlive": {
        "type": "boolean",
        "description": "False if the controller has fenced it."
      },
      "isSilent": {
        "type": "boolean",
        "description": "True if it does not respond, although the controller has not fenced it."
      },
      "leads": {
        "type": "number"
      },
      "replicas": {
        "type": "number"
      },
      "bytes": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Int64"
          },
          {
            "type": "null"
          }
        ],
        "description": "null if unknown."
      },
      "skew": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "How much more it stores than the average broker: 0.2 is 20 % more, and -0.2 is 20 % less. null if there is nothing to compare."
      },
      "disk": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "How full its fullest disk is, from 0 to 1."
      },
      "broken": {
        "type": "array",
        "items": {
          "type": "string"
        },
        "description": "The paths of offline log directories."
      }
    },
    "required": [
      "id",
      "address",
      "rack",
      "isAlive",
      "isSilent",
      "leads",
      "replicas",
      "bytes",
      "skew",
      "disk",
      "broken"
    ]
  },
  "DirectoryRow": {
    "type": "object",
    "properties": {
      "broker": {
        "type": "number"
      },
      "path": {
        "type": "string"
      },
      "error": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "For example KAFKA_STORAGE_ERROR. null if the directory works."
      },
      "replicas": {
        "type": "number"
      },
      "bytes": {
        "$ref": "#/components/schemas/Int64",
        "description": "The size of its replicas."
      },
      "freeBytes": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Int64"
          },
          {
            "type": "null"
          }
        ],
        "description": "The disk's free bytes, and its usage from 0 to 1. null if the broker does not report them."
      },
      "disk": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ]
      }
    },
    "required": [
      "broker",
      "path",
      "error",
      "replicas",
      "bytes",
      "freeBytes",
      "disk"
    ]
  },
  "QuorumState": {
    "type": "object",
    "properties": {
      "leader": {
        "type": "number"
      },
      "epoch": {
        "type": "number"
      },
      "nodes": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/QuorumNode"
        }
      }
    },
    "required": [
      "leader",
      "epoch",
      "nodes"
    ]
  },
  "QuorumNode": {
    "type": "object",
    "properties": {
      "id": {
        "type": "number"
      },
      "isVoter": {
        "type": "boolean"
      },
      "missing": {
        "$ref": "#/components/schemas/Int64",
        "description": "The node's lag in the metadata log, in records."
      },
      "caughtUpMs": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "The time since the node was last caught up. null if unknown."
      },
      "isCaughtUp": {
        "type": "boolean"
      }
    },
    "required": [
      "id",
      "isVoter",
      "missing",
      "caughtUpMs",
      "isCaughtUp"
    ]
  },
  "FeatureRow": {
    "type": "object",
    "properties": {
      "name": {
        "type": "string"
      },
      "level": {
        "type": "number"
      },
      "highest": {
        "type": "number"
      }
    },
    "required": [
      "name",
      "level",
      "highest"
    ]
  },
  "BrokerLocalState": {
    "type": "object",
    "properties": {
      "broker": {
        "type": "number"
      },
      "clusterId": {
        "type": "string"
      },
      "connections": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/OpenConnection"
        }
      },
      "inFlight": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/InFlight"
        }
      }
    },
    "required": [
      "broker",
      "clusterId",
      "connections",
      "inFlight"
    ],
    "description": "Broker-local state that the Kafka protocol does not expose."
  },
  "OpenConnection": {
    "type": "object",
    "properties": {
      "id": {
        "type": "string",
        "description": "The `client.id`."
      },
      "software": {
        "type": "string"
      },
      "version": {
        "type": "string"
      },
      "host": {
        "type": "string"
      },
      "principal": {
        "type": "string"
      },
      "since": {
        "type": "number",
        "description": "When it was opened."
      },
      "writes": {
        "type": "array",
        "items": {
          "type": "string"
        },
        "description": "Names of the topics that it has written."
      },
      "rates": {
        "anyOf": [
          {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/WriteRate"
            }
          },
          {
            "type": "null"
          }
        ],
        "description": "The average rates since the previous request. null if that was over 30 s ago, or if the connection is new."
      },
      "traffic": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/ClientTraffic"
          },
          {
            "type": "null"
          }
        ],
        "description": "Measured like `rates`."
      },
      "isThrottled": {
        "type": "boolean",
        "description": "True if a quota has delayed it in the last 30 s."
      }
    },
    "required": [
      "id",
      "software",
      "version",
      "host",
      "principal",
      "since",
      "writes",
      "rates",
      "traffic",
      "isThrottled"
    ]
  },
  "ClientTraffic": {
    "type": "object",
    "properties": {
      "requests": {
        "type": "number"
      },
      "bytesIn": {
        "type": "number"
      },
      "bytesOut": {
        "type": "number"
      }
    },
    "required": [
      "requests",
      "bytesIn",
      "bytesOut"
    ],
    "description": "Rates per second. The bytes are those of whole requests and responses."
  },
  "WriteRate": {
    "type": "object",
    "properties": {
      "topic": {
        "type": "string"
      },
      "perSecond": {
        "type": "number",
        "description": "Records produced per second."
      }
    },
    "required": [
      "topic",
      "perSecond"
    ]
  },
  "InFlight": {
    "type": "object",
    "properties": {
      "group": {
        "type": "string"
      },
      "topic": {
        "type": "string"
      },
      "partition": {
        "type": "number"
      },
      "deliveries": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/Deliveries"
        }
      }
    },
    "required": [
      "group",
      "topic",
      "partition",
      "deliveries"
    ],
    "description": "The records of a partition that a share group has acquired but not acknowledged."
  },
  "Deliveries": {
    "type": "object",
    "properties": {
      "deliveryCount": {
        "type": "number"
      },
      "acquired": {
        "type": "number",
        "description": "Currently acquired by a member."
      },
      "waiting": {
        "type": "number",
        "description": "Awaiting redelivery."
      }
    },
    "required": [
      "deliveryCount",
      "acquired",
      "waiting"
    ],
    "description": "A share group's unacknowledged records with the same delivery count."
  },
  "ConnectorList": {
    "type": "object",
    "properties": {
      "time": {
        "type": "number"
      },
      "connectors": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/ConnectorRow"
        }
      },
      "errors": {
        "type": "array",
        "items": {
          "type": "string"
        },
        "description": "One message for each Connect cluster that could not be queried."
      }
    },
    "required": [
      "time",
      "connectors",
      "errors"
    ]
  },
  "ConnectorStatusWord": {
    "anyOf": [
      {
        "const": "running"
      },
      {
        "const": "retrying"
      },
      {
        "const": "paused"
      },
      {
        "const": "stopped"
      },
      {
        "const": "failed"
      },
      {
        "const": "starting"
      }
    ]
  },
  "ConnectorRow": {
    "type": "object",
    "properties": {
      "name": {
        "type": "string",
        "description": "Outside the default Connect cluster, `CLUSTER:NAME`."
      },
      "type": {
        "anyOf": [
          {
            "const": "source"
          },
          {
            "const": "sink"
          },
          {
            "const": "unknown"
          }
        ]
      },
      "kind": {
        "type": "string",
        "description": "The short name of its class, such as JdbcSource."
      },
      "status": {
        "$ref": "#/components/schemas/ConnectorStatusWord"
      },
      "tasks": {
        "type": "number"
      },
      "failedTasks": {
        "type": "number"
      },
      "reason": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "Why it has failed, or is retrying."
      },
      "topics": {
        "type": "array",
        "items": {
          "type": "string"
        }
      },
      "group": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "The consumer group of a sink."
      },
      "perSecond": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "Records per second."
      },
      "unread": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Int64"
          },
          {
            "type": "null"
          }
        ],
        "description": "Records that a sink has not read yet."
      },
      "lagMs": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "The age of the oldest record that a sink has not read."
      }
    },
    "required": [
      "name",
      "type",
      "kind",
      "status",
      "tasks",
      "failedTasks",
      "reason",
      "topics",
      "group",
      "perSecond",
      "unread",
      "lagMs"
    ],
    "description": "A connector of Kafka Connect."
  },
  "ConnectorPage": {
    "type": "object",
    "properties": {
      "time": {
        "type": "number"
      },
      "connector": {
        "$ref": "#/components/schemas/ConnectorRow"
      },
      "parts": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/ConnectorTaskRow"
        }
      },
      "positions": {
        "anyOf": [
          {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/ConnectorPosition"
            }
          },
          {
            "type": "null"
          }
        ],
        "description": "The source offsets. null for sinks, and if the worker does not report them."
      },
      "slot": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/ConnectorSlot"
          },
          {
            "type": "null"
          }
        ]
      },
      "warnings": {
        "type": "array",
        "items": {
          "type": "string"
        }
      }
    },
    "required": [
      "time",
      "connector",
      "parts",
      "positions",
      "slot",
      "warnings"
    ]
  },
  "Pipeline": {
    "type": "object",
    "properties": {
      "parts": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/PipelinePartRow"
        }
      }
    },
    "required": [
      "parts"
    ],
    "description": "A source connector, and the queries, applications and sinks that its records reach."
  },
  "PipelinePartRow": {
    "type": "object",
    "properties": {
      "name": {
        "type": "string"
      },
      "type": {
        "anyOf": [
          {
            "const": "source"
          },
          {
            "const": "query"
          },
          {
            "const": "application"
          },
          {
            "const": "sink"
          }
        ]
      },
      "inputs": {
        "type": "array",
        "items": {
          "type": "string"
        }
      },
      "outputs": {
        "type": "array",
        "items": {
          "type": "string"
        }
      },
      "problem": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "Why the part is stopped or waiting. null if it is running."
      },
      "delayMs": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "The age of the oldest record that has not passed this part. null if it is unknown."
      }
    },
    "required": [
      "name",
      "type",
      "inputs",
      "outputs",
      "problem",
      "delayMs"
    ]
  },
  "ConnectorSlot": {
    "type": "object",
    "properties": {
      "name": {
        "type": "string"
      },
      "database": {
        "type": "string"
      },
      "cleanup": {
        "type": "array",
        "items": {
          "type": "string"
        },
        "description": "The SQL statements that release it."
      },
      "retainedBytes": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ]
      }
    },
    "required": [
      "name",
      "database",
      "cleanup",
      "retainedBytes"
    ],
    "description": "A PostgreSQL replication slot."
  },
  "ConnectorTaskRow": {
    "type": "object",
    "properties": {
      "id": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "null for the connector itself."
      },
      "state": {
        "type": "string"
      },
      "worker": {
        "type": "string",
        "description": "The address of the worker that runs it."
      },
      "reason": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ]
      },
      "trace": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ]
      }
    },
    "required": [
      "id",
      "state",
      "worker",
      "reason",
      "trace"
    ],
    "description": "The connector itself, or one of its tasks."
  },
  "ConnectorPosition": {
    "type": "object",
    "properties": {
      "part": {
        "type": "string",
        "description": "The source partition, such as a table."
      },
      "position": {
        "type": "string"
      }
    },
    "required": [
      "part",
      "position"
    ]
  },
  "ConnectorKinds": {
    "type": "object",
    "properties": {
      "kinds": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/ConnectorKind"
        }
      },
      "errors": {
        "type": "array",
        "items": {
          "type": "string"
        },
        "description": "One message for each Connect cluster that could not be queried."
      }
    },
    "required": [
      "kinds",
      "errors"
    ]
  },
  "ConnectorKind": {
    "type": "object",
    "properties": {
      "class": {
        "type": "string",
        "description": "Outside the default Connect cluster, `CLUSTER:CLASS`."
      },
      "name": {
        "type": "string"
      },
      "type": {
        "anyOf": [
          {
            "const": "source"
          },
          {
            "const": "sink"
          }
        ]
      }
    },
    "required": [
      "class",
      "name",
      "type"
    ]
  },
  "ConnectorForm": {
    "type": "object",
    "properties": {
      "fields": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/FormField"
        }
      }
    },
    "required": [
      "fields"
    ],
    "description": "The fields of a new connector, with their validation errors."
  },
  "FormField": {
    "type": "object",
    "properties": {
      "name": {
        "type": "string"
      },
      "type": {
        "anyOf": [
          {
            "const": "text"
          },
          {
            "const": "boolean"
          },
          {
            "const": "password"
          }
        ]
      },
      "isRequired": {
        "type": "boolean"
      },
      "isImportant": {
        "type": "boolean"
      },
      "byDefault": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ]
      },
      "explanation": {
        "type": "string"
      },
      "choices": {
        "type": "array",
        "items": {
          "type": "string"
        },
        "description": "The allowed values. Empty if unrestricted."
      },
      "errors": {
        "type": "array",
        "items": {
          "type": "string"
        }
      },
      "warning": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "Why the setting has no effect. null if the worker knows it."
      }
    },
    "required": [
      "name",
      "type",
      "isRequired",
      "isImportant",
      "byDefault",
      "explanation",
      "choices",
      "errors",
      "warning"
    ]
  },
  "ClientList": {
    "type": "object",
    "properties": {
      "time": {
        "type": "number"
      },
      "clients": {
        "anyOf": [
          {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/ClientRow"
            }
          },
          {
            "type": "null"
          }
        ],
        "description": "null if the console is not embedded in a broker, or the user is not authorized. Kafka has no API for this."
      },
      "silent": {
        "type": "array",
        "items": {
          "type": "number"
        },
        "description": "Ids of brokers that did not report their clients."
      }
    },
    "required": [
      "time",
      "clients",
      "silent"
    ],
    "description": "The clients that are connected to the brokers."
  },
  "ClientRow": {
    "type": "object",
    "properties": {
      "id": {
        "type": "string",
        "description": "The `client.id`."
      },
      "software": {
        "type": "string",
        "description": "The name and version of the client library. Empty if it reports none."
      },
      "host": {
        "type": "string"
      },
      "principal": {
        "type": "string"
      },
      "connections": {
        "type": "number"
      },
      "brokers": {
        "type": "array",
        "items": {
          "type": "number"
        },
        "description": "Ids of the brokers that it is connected to."
      },
      "since": {
        "type": "number"
      },
      "writes": {
        "type": "array",
        "items": {
          "type": "string"
        }
      },
      "rates": {
        "anyOf": [
          {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/WriteRate"
            }
          },
          {
            "type": "null"
          }
        ],
        "description": "One entry per topic and connection. null until a rate has been measured: poll again after a second."
      },
      "traffic": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/ClientTraffic"
          },
          {
            "type": "null"
          }
        ],
        "description": "The sum over its connections. null until a rate has been measured."
      },
      "isThrottled": {
        "type": "boolean",
        "description": "True if a quota has delayed it in the last 30 s."
      },
      "groups": {
        "type": "array",
        "items": {
          "type": "string"
        },
        "description": "The groups in which it is a member."
      }
    },
    "required": [
      "id",
      "software",
      "host",
      "principal",
      "connections",
      "brokers",
      "since",
      "writes",
      "rates",
      "traffic",
      "isThrottled",
      "groups"
    ],
    "description": "The connections of one client."
  },
  "Flow": {
    "type": "object",
    "properties": {
      "time": {
        "type": "number"
      },
      "topics": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/FlowTopic"
        }
      },
      "groups": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/FlowGroup"
        }
      },
      "producers": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/FlowProducer"
        },
        "description": "Source connectors, and the clients whose records no group or connector accounts for."
      },
      "hasClients": {
        "type": "boolean",
        "description": "False if the console is not inside a broker, or the user may not see clients. Then `producers` has no clients."
      },
      "failedConnectors": {
        "type": "array",
        "items": {
          "type": "string"
        },
        "description": "The names of the connectors that have failed, or have a failed task."
      },
      "gaps": {
        "type": "array",
        "items": {
          "type": "string"
        },
        "description": "Warnings about data that is currently missing from the flow."
      }
    },
    "required": [
      "time",
      "topics",
      "groups",
      "producers",
      "hasClients",
      "failedConnectors",
      "gaps"
    ],
    "description": "Where records go: from applications to topics, and from there to consumer groups."
  },
  "FlowTopic": {
    "type": "object",
    "properties": {
      "name": {
        "type": "string"
      },
      "perSecond": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ]
      }
    },
    "required": [
      "name",
      "perSecond"
    ]
  },
  "FlowGroup": {
    "type": "object",
    "properties": {
      "id": {
        "type": "string"
      },
      "kind": {
        "anyOf": [
          {
            "const": "consumer"
          },
          {
            "const": "sink"
          },
          {
            "const": "streams"
          },
          {
            "const": "sql"
          }
        ],
        "description": "`sink` is a connector, and `sql` a `create` of `ottla sql`."
      },
      "status": {
        "$ref": "#/components/schemas/GroupStatus"
      },
      "lagMs": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ]
      },
      "reads": {
        "type": "array",
        "items": {
          "type": "string"
        }
      },
      "connector": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "The name of the sink connector that reads with this group."
      },
      "writes": {
        "type": "array",
        "items": {
          "type": "string"
        },
        "description": "Its retry and dead letter topics, the sinks of its topology, and the topics of a client with the group's name."
      }
    },
    "required": [
      "id",
      "kind",
      "status",
      "lagMs",
      "reads",
      "connector",
      "writes"
    ]
  },
  "FlowProducer": {
    "type": "object",
    "properties": {
      "id": {
        "type": "string",
        "description": "A client id, or the name of a connector."
      },
      "kind": {
        "anyOf": [
          {
            "const": "client"
          },
          {
            "const": "connector"
          }
        ]
      },
      "writes": {
        "type": "array",
        "items": {
          "type": "string"
        }
      }
    },
    "required": [
      "id",
      "kind",
      "writes"
    ]
  },
  "AclList": {
    "type": "object",
    "properties": {
      "acls": {
        "anyOf": [
          {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/AclRow"
            }
          },
          {
            "type": "null"
          }
        ],
        "description": "null if the cluster has no authorizer, so that everybody may do everything."
      }
    },
    "required": [
      "acls"
    ],
    "description": "The cluster's ACLs."
  },
  "AclRow": {
    "type": "object",
    "properties": {
      "principal": {
        "type": "string",
        "description": "`User:*` means all users."
      },
      "host": {
        "type": "string",
        "description": "The address of the client. `*` means all."
      },
      "permission": {
        "anyOf": [
          {
            "const": "allow"
          },
          {
            "const": "deny"
          }
        ]
      },
      "operation": {
        "type": "string"
      },
      "resource": {
        "type": "string"
      },
      "pattern": {
        "anyOf": [
          {
            "const": "literal"
          },
          {
            "const": "prefixed"
          }
        ],
        "description": "With `prefixed`, the rule is for all names that begin with `name`."
      },
      "name": {
        "type": "string",
        "description": "`*` means all names."
      }
    },
    "required": [
      "principal",
      "host",
      "permission",
      "operation",
      "resource",
      "pattern",
      "name"
    ],
    "description": "An ACL binding."
  },
  "AccessResponse": {
    "type": "object",
    "properties": {
      "isAllowed": {
        "type": "boolean"
      },
      "reason": {
        "anyOf": [
          {
            "const": "rule"
          },
          {
            "const": "no rule"
          },
          {
            "const": "no literal rule"
          },
          {
            "const": "no rules for the resource"
          },
          {
            "const": "super user"
          },
          {
            "const": "no authorizer"
          }
        ]
      },
      "rule": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/AclRow"
          },
          {
            "type": "null"
          }
        ],
        "description": "The rule that decides."
      },
      "exceptions": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/HostVerdict"
        },
        "description": "The addresses and networks within the requested ones that get the opposite result."
      },
      "knowsSuperUsers": {
        "type": "boolean",
        "description": "False if the console cannot know the super users, who may do everything."
      }
    },
    "required": [
      "isAllowed",
      "reason",
      "rule",
      "exceptions",
      "knowsSuperUsers"
    ]
  },
  "TopicAccess": {
    "type": "object",
    "properties": {
      "rules": {
        "anyOf": [
          {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/AclRow"
            }
          },
          {
            "type": "null"
          }
        ],
        "description": "The ACLs that apply to the topic. null if the cluster has no authorizer, so everything is allowed."
      },
      "users": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/UserAccess"
        },
        "description": "The super users, the users that the rules name, and last `User:*` for all others."
      },
      "knowsSuperUsers": {
        "type": "boolean",
        "description": "False if the console cannot know the super users, and whether a topic without rules is open for everybody."
      }
    },
    "required": [
      "rules",
      "users",
      "knowsSuperUsers"
    ],
    "description": "Who may use one topic."
  },
  "UserAccess": {
    "type": "object",
    "properties": {
      "principal": {
        "type": "string"
      },
      "host": {
        "type": "string",
        "description": "The address of the client. `*` means all addresses that have no entry of their own."
      },
      "read": {
        "$ref": "#/components/schemas/Verdict"
      },
      "write": {
        "$ref": "#/components/schemas/Verdict"
      },
      "changeSettings": {
        "$ref": "#/components/schemas/Verdict"
      },
      "addPartitions": {
        "$ref": "#/components/schemas/Verdict"
      },
      "delete": {
        "$ref": "#/components/schemas/Verdict",
        "description": "Covers deleting the topic and deleting its records."
      }
    },
    "required": [
      "principal",
      "host",
      "read",
      "write",
      "changeSettings",
      "addPartitions",
      "delete"
    ]
  },
  "Verdict": {
    "type": "object",
    "properties": {
      "isAllowed": {
        "type": "boolean"
      },
      "reason": {
        "anyOf": [
          {
            "const": "rule"
          },
          {
            "const": "no rule"
          },
          {
            "const": "no literal rule"
          },
          {
            "const": "no rules for the resource"
          },
          {
            "const": "super user"
          }
        ]
      },
      "rule": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/AclRow"
          },
          {
            "type": "null"
          }
        ],
        "description": "The rule that decides."
      }
    },
    "required": [
      "isAllowed",
      "reason",
      "rule"
    ]
  },
  "HostVerdict": {
    "type": "object",
    "properties": {
      "host": {
        "type": "string"
      }
    },
    "required": [
      "host"
    ]
  },
  "UserList": {
    "type": "object",
    "properties": {
      "users": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/UserRow"
        }
      }
    },
    "required": [
      "users"
    ]
  },
  "UserRow": {
    "type": "object",
    "properties": {
      "name": {
        "type": "string"
      },
      "mechanisms": {
        "type": "array",
        "items": {
          "type": "string"
        },
        "description": "SCRAM-SHA-256 and SCRAM-SHA-512."
      }
    },
    "required": [
      "name",
      "mechanisms"
    ]
  },
  "MoveList": {
    "type": "object",
    "properties": {
      "time": {
        "type": "number"
      },
      "moves": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/MovingPartition"
        }
      },
      "job": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/MoveJob"
          },
          {
            "type": "null"
          }
        ],
        "description": "The latest reassignment started through this console."
      },
      "balancer": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/BalancerState"
          },
          {
            "type": "null"
          }
        ],
        "description": "null if automatic balancing is off, or its state is unavailable."
      }
    },
    "required": [
      "time",
      "moves",
      "job",
      "balancer"
    ]
  },
  "BalancerState": {
    "type": "object",
    "properties": {
      "state": {
        "anyOf": [
          {
            "const": "paused"
          },
          {
            "const": "waiting"
          },
          {
            "const": "moving"
          },
          {
            "const": "blocked"
          },
          {
            "const": "balanced"
          }
        ]
      },
      "detail": {
        "type": "string"
      },
      "moves": {
        "type": "number",
        "description": "The number of running and planned moves."
      },
      "remainingBytes": {
        "$ref": "#/components/schemas/Int64"
      },
      "problems": {
        "type": "array",
        "items": {
          "type": "string"
        }
      }
    },
    "required": [
      "state",
      "detail",
      "moves",
      "remainingBytes",
      "problems"
    ]
  },
  "MovingPartition": {
    "type": "object",
    "properties": {
      "topic": {
        "type": "string"
      },
      "partition": {
        "type": "number"
      },
      "from": {
        "type": "array",
        "items": {
          "type": "number"
        },
        "description": "Ids of brokers."
      },
      "to": {
        "type": "array",
        "items": {
          "type": "number"
        }
      },
      "share": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "The fraction copied, from 0 to 1. null if there is nothing to copy."
      }
    },
    "required": [
      "topic",
      "partition",
      "from",
      "to",
      "share"
    ]
  },
  "MoveJob": {
    "type": "object",
    "properties": {
      "partitions": {
        "type": "number"
      },
      "bytes": {
        "$ref": "#/components/schemas/Int64"
      },
      "copied": {
        "$ref": "#/components/schemas/Int64"
      },
      "isStalled": {
        "type": "boolean",
        "description": "True while the new replicas are not catching up."
      },
      "state": {
        "anyOf": [
          {
            "const": "runs"
          },
          {
            "const": "done"
          },
          {
            "const": "stopped"
          },
          {
            "const": "failed"
          }
        ]
      },
      "error": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ]
      }
    },
    "required": [
      "partitions",
      "bytes",
      "copied",
      "isStalled",
      "state",
      "error"
    ]
  },
  "MovePlan": {
    "type": "object",
    "properties": {
      "problems": {
        "type": "array",
        "items": {
          "type": "string"
        },
        "description": "What the plan cannot achieve, and why."
      },
      "moves": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/PlannedMove"
        }
      },
      "bytes": {
        "$ref": "#/components/schemas/Int64",
        "description": "Bytes that brokers copy."
      },
      "brokers": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/PlannedBroker"
        }
      }
    },
    "required": [
      "problems",
      "moves",
      "bytes",
      "brokers"
    ]
  },
  "PlannedMove": {
    "type": "object",
    "properties": {
      "topic": {
        "type": "string"
      },
      "partition": {
        "type": "number"
      },
      "leader": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "The broker that leads now. null if there is none."
      },
      "replicas": {
        "type": "array",
        "items": {
          "type": "number"
        },
        "description": "The current replicas. `target` lists the new ones, with the future leader first."
      },
      "movingTo": {
        "type": "array",
        "items": {
          "type": "number"
        },
        "description": "The target of a reassignment that is already in progress."
      },
      "target": {
        "type": "array",
        "items": {
          "type": "number"
        }
      }
    },
    "required": [
      "topic",
      "partition",
      "leader",
      "replicas",
      "target"
    ]
  },
  "PlannedBroker": {
    "type": "object",
    "properties": {
      "id": {
        "type": "number"
      },
      "rack": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ]
      },
      "before": {
        "$ref": "#/components/schemas/BrokerLoad"
      },
      "after": {
        "$ref": "#/components/schemas/BrokerLoad"
      }
    },
    "required": [
      "id",
      "rack",
      "before",
      "after"
    ]
  },
  "BrokerLoad": {
    "type": "object",
    "properties": {
      "leads": {
        "type": "number"
      },
      "replicas": {
        "type": "number"
      },
      "bytes": {
        "$ref": "#/components/schemas/Int64"
      }
    },
    "required": [
      "leads",
      "replicas",
      "bytes"
    ]
  },
  "TransactionState": {
    "anyOf": [
      {
        "const": "committed"
      },
      {
        "const": "aborted"
      },
      {
        "const": "open"
      }
    ],
    "description": "`open` means that the transaction of the record, or an earlier one in its partition, has not ended."
  },
  "RecordWindow": {
    "type": "object",
    "properties": {
      "start": {
        "type": "number"
      },
      "end": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "Only a session stores its end."
      }
    },
    "required": [
      "start",
      "end"
    ],
    "description": "The window of a key, in ms since 1970."
  },
  "RecordRow": {
    "type": "object",
    "properties": {
      "partition": {
        "type": "number"
      },
      "offset": {
        "$ref": "#/components/schemas/Int64"
      },
      "time": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "In ms since 1970. null if the record has none."
      },
      "key": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "The beginning of the key. Bytes that are not text look like `0x00ff`. null if there is no key."
      },
      "window": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/RecordWindow"
          },
          {
            "type": "null"
          }
        ],
        "description": "Only with `keyWindow`. null if the key is masked or has no such window, in which case `key` is the whole key."
      },
      "value": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "The beginning of the value. null for a tombstone."
      },
      "size": {
        "type": "number",
        "description": "The size of the value, in bytes."
      },
      "headers": {
        "type": "number"
      },
      "fields": {
        "type": "array",
        "items": {
          "anyOf": [
            {
              "type": "string"
            },
            {
              "type": "null"
            }
          ]
        },
        "description": "The values of the requested `columns`. null if the record lacks the field."
      },
      "allHeaders": {
        "type": "array",
        "items": {
          "type": "object",
          "properties": {
            "name": {
              "type": "string"
            },
            "value": {
              "anyOf": [
                {
                  "type": "string"
                },
                {
                  "type": "null"
                }
              ]
            }
          },
          "required": [
            "name",
            "value"
          ]
        },
        "description": "Only in an export, which also has the whole key and value."
      },
      "problem": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "Why the record cannot be read."
      },
      "isMasked": {
        "type": "boolean",
        "description": "True if classified fields of the key or the value are replaced by `<MASKED>`."
      },
      "transaction": {
        "$ref": "#/components/schemas/TransactionState",
        "description": "Only if the record belongs to a transaction."
      }
    },
    "required": [
      "partition",
      "offset",
      "time",
      "key",
      "value",
      "size",
      "headers",
      "problem"
    ]
  },
  "RecordOutcome": {
    "type": "object",
    "properties": {
      "partition": {
        "type": "number"
      },
      "offset": {
        "$ref": "#/components/schemas/Int64"
      },
      "transaction": {
        "$ref": "#/components/schemas/TransactionState"
      }
    },
    "required": [
      "partition",
      "offset",
      "transaction"
    ],
    "description": "The outcome for a record that a live search sent while its transaction was open."
  },
  "FoundRecords": {
    "type": "object",
    "properties": {
      "records": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/RecordRow"
        },
        "description": "Only the records found since the previous line."
      },
      "decided": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/RecordOutcome"
        },
        "description": "Only in a live search."
      },
      "searched": {
        "type": "number",
        "description": "A search that continues at `next` does not count these records again."
      },
      "bytes": {
        "type": "number"
      },
      "reached": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "All records from the start of the search up to this time were searched. null if nothing was searched yet, or if everything was."
      },
      "skipped": {
        "type": "number",
        "description": "Records that a live search left out, because there were too many."
      },
      "leftOut": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/SkippedPartition"
        },
        "description": "Partitions that could not be read completely. `next` omits them."
      },
      "undecoded": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "Set if some values with a schema id could not be decoded, so matches may be missing. Gives one of the reasons."
      },
      "isMasked": {
        "type": "boolean",
        "description": "True if the search has met records with masked fields. The filter sees only the masks."
      },
      "maskFailure": {
        "type": "string",
        "description": "Set if whole keys or values are masked, because the registry could not tell which fields are tagged."
      },
      "understood": {
        "type": "string",
        "description": "How the filter was understood, as a sentence."
      },
      "next": {
        "type": "string",
        "description": "The continuation cursor, to be passed as `after`. Empty when the search is complete."
      }
    },
    "required": [
      "records",
      "searched",
      "bytes",
      "reached",
      "skipped",
      "leftOut",
      "undecoded",
      "next"
    ],
    "description": "One line of a search response. The counts are cumulative."
  },
  "SkippedPartition": {
    "type": "object",
    "properties": {
      "partition": {
        "type": "number"
      },
      "reason": {
        "type": "string",
        "description": "For example `broker 3 does not respond`."
      }
    },
    "required": [
      "partition",
      "reason"
    ]
  },
  "SchemaText": {
    "type": "object",
    "properties": {
      "schema": {
        "type": "string",
        "description": "For example `Avro schema 3`."
      },
      "text": {
        "type": "string"
      }
    },
    "required": [
      "schema",
      "text"
    ],
    "description": "A key or value, decoded with its schema."
  },
  "Payload": {
    "type": "object",
    "properties": {
      "size": {
        "type": "number"
      },
      "decoded": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/SchemaText"
          },
          {
            "type": "null"
          }
        ],
        "description": "null if there is no schema, or if the registry does not have it."
      },
      "problem": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "Why bytes that seem to have a schema are not decoded."
      },
      "base64": {
        "type": "string",
        "description": "The bytes in base64. Only the beginning if `size` is larger."
      },
      "isMasked": {
        "type": "boolean",
        "description": "True if classified fields are replaced by `<MASKED>`. Then `size` and `base64` are those of the masked text."
      }
    },
    "required": [
      "size",
      "decoded",
      "problem",
      "base64"
    ],
    "description": "Key, value or header."
  },
  "WholeRecord": {
    "type": "object",
    "properties": {
      "partition": {
        "type": "number"
      },
      "offset": {
        "$ref": "#/components/schemas/Int64"
      },
      "time": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ]
      },
      "key": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Payload"
          },
          {
            "type": "null"
          }
        ]
      },
      "window": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/RecordWindow"
          },
          {
            "type": "null"
          }
        ],
        "description": "As in `RecordRow`."
      },
      "value": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Payload"
          },
          {
            "type": "null"
          }
        ]
      },
      "headers": {
        "type": "array",
        "items": {
          "type": "object",
          "properties": {
            "name": {
              "type": "string"
            },
            "value": {
              "anyOf": [
                {
                  "$ref": "#/components/schemas/Payload"
                },
                {
                  "type": "null"
                }
              ]
            }
          },
          "required": [
            "name",
            "value"
          ]
        }
      },
      "readers": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/RecordReader"
        }
      },
      "transaction": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/TransactionState"
          },
          {
            "type": "null"
          }
        ],
        "description": "null if the record belongs to no transaction."
      }
    },
    "required": [
      "partition",
      "offset",
      "time",
      "key",
      "value",
      "headers",
      "readers",
      "transaction"
    ]
  },
  "RecordReader": {
    "type": "object",
    "properties": {
      "group": {
        "type": "string"
      },
      "before": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Int64"
          },
          {
            "type": "null"
          }
        ],
        "description": "Records that the group must read before this one. null if its position is after this one: it has read or skipped the record."
      }
    },
    "required": [
      "group",
      "before"
    ],
    "description": "A group that reads the partition of a record."
  },
  "Volume": {
    "type": "object",
    "properties": {
      "from": {
        "type": "number",
        "description": "The start of the first bar, in ms since 1970."
      },
      "barMs": {
        "type": "number",
        "description": "The duration of a bar."
      },
      "bars": {
        "type": "array",
        "items": {
          "type": "number"
        },
        "description": "Offsets of all partitions in each bar. Compaction and transactions leave gaps, so there may be fewer records."
      }
    },
    "required": [
      "from",
      "barMs",
      "bars"
    ],
    "description": "A histogram of a topic's records over time."
  },
  "TopicSchema": {
    "type": "object",
    "properties": {
      "id": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "null if the topic has none."
      },
      "text": {
        "type": "string"
      },
      "problem": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "Why no schema is available."
      },
      "isUnknown": {
        "type": "boolean",
        "description": "True if the topic may have a schema that could not be found."
      },
      "hasEncodedValues": {
        "type": "boolean",
        "description": "Set if no schema was found although the topic's latest values name one, or are all binary."
      }
    },
    "required": [
      "id",
      "text",
      "problem",
      "isUnknown"
    ]
  },
  "ProtoFile": {
    "type": "object",
    "properties": {
      "name": {
        "type": "string",
        "description": "Imports are matched by this name."
      },
      "text": {
        "type": "string"
      }
    },
    "required": [
      "name",
      "text"
    ]
  },
  "ProtoUpload": {
    "type": "object",
    "properties": {
      "id": {
        "type": "string",
        "description": "The value for the parameter `proto` of a search."
      },
      "messages": {
        "type": "array",
        "items": {
          "type": "string"
        },
        "description": "The full names of all messages."
      }
    },
    "required": [
      "id",
      "messages"
    ]
  },
  "KeyFormat": {
    "type": "object",
    "properties": {
      "schemaId": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "null if the key is written as it is."
      },
      "problem": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "Why the console refuses such a key."
      }
    },
    "required": [
      "schemaId",
      "problem"
    ],
    "description": "How the console writes a key that is entered as text."
  },
  "SampleValue": {
    "type": "object",
    "properties": {
      "schemaId": {
        "type": "number"
      },
      "text": {
        "type": "string",
        "description": "JSON that fits the schema."
      }
    },
    "required": [
      "schemaId",
      "text"
    ]
  },
  "WrittenRecords": {
    "type": "object",
    "properties": {
      "partition": {
        "type": "number",
        "description": "The position of the first record. The offset is null if the broker does not report it."
      },
      "offset": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Int64"
          },
          {
            "type": "null"
          }
        ]
      },
      "records": {
        "type": "number"
      },
      "ms": {
        "type": "number"
      },
      "notStored": {
        "type": "string",
        "description": "Why the dead letter could not be marked as redriven."
      }
    },
    "required": [
      "partition",
      "offset",
      "records",
      "ms"
    ]
  },
  "Failures": {
    "type": "object",
    "properties": {
      "reasons": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/FailureReason"
        }
      }
    },
    "required": [
      "reasons"
    ],
    "description": "Why the records of a dead letter topic have failed. The reason with the most waiting records is the first."
  },
  "FailureReason": {
    "type": "object",
    "properties": {
      "group": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "The group that failed. null if no header names it."
      },
      "origin": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "The original topic. null if no header names it."
      },
      "reason": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "The error, with ids and numbers other than status codes replaced by `…`. null if no header contains it."
      },
      "waiting": {
        "type": "number"
      },
      "redriven": {
        "type": "number"
      },
      "newest": {
        "type": "number",
        "description": "The time of the newest record, in ms since 1970."
      }
    },
    "required": [
      "group",
      "origin",
      "reason",
      "waiting",
      "redriven",
      "newest"
    ]
  },
  "RedriveProgress": {
    "type": "object",
    "properties": {
      "redriven": {
        "type": "number"
      },
      "skipped": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/SkippedRecords"
        },
        "description": "The records that cannot be redriven in this way. They keep waiting."
      },
      "deleted": {
        "type": "boolean"
      },
      "isDone": {
        "type": "boolean"
      }
    },
    "required": [
      "redriven",
      "skipped",
      "deleted",
      "isDone"
    ]
  },
  "SkippedRecords": {
    "type": "object",
    "properties": {
      "reason": {
        "type": "string"
      },
      "records": {
        "type": "number"
      }
    },
    "required": [
      "reason",
      "records"
    ]
  },
  "TopicReaders": {
    "type": "object",
    "properties": {
      "groups": {
        "type": "array",
        "items": {
          "type": "string"
        }
      }
    },
    "required": [
      "groups"
    ]
  },
  "Charts": {
    "type": "object",
    "properties": {
      "time": {
        "type": "number"
      },
      "spanMs": {
        "type": "number"
      },
      "series": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/BrokerSeries"
          },
          {
            "type": "null"
          }
        ],
        "description": "The metrics of the chosen broker, or of all together. null if the console is not inside a broker, or if the user may not see them."
      },
      "brokers": {
        "type": "array",
        "items": {
          "type": "number"
        },
        "description": "Ids of all brokers."
      },
      "silent": {
        "type": "array",
        "items": {
          "type": "number"
        },
        "description": "Ids of brokers that did not report their metrics."
      }
    },
    "required": [
      "time",
      "spanMs",
      "series",
      "brokers",
      "silent"
    ],
    "description": "Metrics over time. Each series divides `spanMs` into equal buckets, newest last."
  },
  "BrokerSeries": {
    "type": "object",
    "properties": {
      "recordsIn": {
        "$ref": "#/components/schemas/TimeSeries",
        "description": "Per second."
      },
      "bytesIn": {
        "$ref": "#/components/schemas/TimeSeries"
      },
      "bytesOut": {
        "$ref": "#/components/schemas/TimeSeries"
      },
      "failedWrites": {
        "$ref": "#/components/schemas/TimeSeries",
        "description": "Failures within produce and fetch requests, per second."
      },
      "failedReads": {
        "$ref": "#/components/schemas/TimeSeries"
      },
      "writeMs": {
        "$ref": "#/components/schemas/TimeSeries",
        "description": "The median and the 99th percentile of the time for the last 1,024 Produce requests."
      },
      "slowWriteMs": {
        "$ref": "#/components/schemas/TimeSeries"
      },
      "underReplicated": {
        "$ref": "#/components/schemas/TimeSeries",
        "description": "Partitions that miss a replica, and those with fewer replicas than `min.insync.replicas`."
      },
      "underMinIsr": {
        "$ref": "#/components/schemas/TimeSeries"
      },
      "damagedReplicas": {
        "$ref": "#/components/schemas/TimeSeries",
        "description": "Replicas that are damaged, or are being copied again."
      },
      "repairedReplicas": {
        "$ref": "#/components/schemas/TimeSeries",
        "description": "Replicas that were copied again since the broker started."
      },
      "connections": {
        "$ref": "#/components/schemas/TimeSeries"
      },
      "busy": {
        "$ref": "#/components/schemas/TimeSeries",
        "description": "Event loop utilization, from 0 to 1."
      },
      "memory": {
        "$ref": "#/components/schemas/TimeSeries",
        "description": "Resident bytes of the process."
      }
    },
    "required": [
      "recordsIn",
      "bytesIn",
      "bytesOut",
      "failedWrites",
      "failedReads",
      "writeMs",
      "slowWriteMs",
      "underReplicated",
      "underMinIsr",
      "damagedReplicas",
      "repairedReplicas",
      "connections",
      "busy",
      "memory"
    ],
    "description": "For several brokers, `writeMs`, `slowWriteMs` and `busy` are the highest values. All others are sums."
  },
  "OwnCharts": {
    "type": "object",
    "properties": {
      "broker": {
        "type": "number"
      },
      "clusterId": {
        "type": "string"
      },
      "series": {
        "$ref": "#/components/schemas/BrokerSeries"
      }
    },
    "required": [
      "broker",
      "clusterId",
      "series"
    ]
  },
  "AlertList": {
    "type": "object",
    "properties": {
      "time": {
        "type": "number"
      },
      "since": {
        "type": "number",
        "description": "When the console began to watch."
      },
      "afterMs": {
        "type": "number",
        "description": "Only problems that lasted at least this long are included."
      },
      "rules": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/AlertRule"
        }
      },
      "alerts": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/AlertRow"
        },
        "description": "Active alerts first, then newest first."
      }
    },
    "required": [
      "time",
      "since",
      "afterMs",
      "rules",
      "alerts"
    ],
    "description": "The problems that the console has seen. `ottla watch` has the same rules."
  },
  "AlertKind": {
    "anyOf": [
      {
        "const": "outage"
      },
      {
        "$ref": "#/components/schemas/ProblemKind"
      }
    ]
  },
  "AlertRule": {
    "type": "object",
    "properties": {
      "kind": {
        "$ref": "#/components/schemas/AlertKind"
      },
      "condition": {
        "type": "string"
      },
      "active": {
        "type": "number",
        "description": "The number of unresolved alerts."
      },
      "fired": {
        "type": "number",
        "description": "All alerts since the console began to watch."
      },
      "isUnknown": {
        "type": "boolean",
        "description": "True if the latest poll could not check the rule everywhere."
      }
    },
    "required": [
      "kind",
      "condition",
      "active",
      "fired",
      "isUnknown"
    ]
  },
  "AlertRow": {
    "type": "object",
    "properties": {
      "kind": {
        "$ref": "#/components/schemas/AlertKind"
      },
      "subject": {
        "type": "string",
        "description": "A topic, a group, a connector, a mirror or the id of a broker. Empty for a disk and for an outage."
      },
      "text": {
        "type": "string"
      },
      "since": {
        "type": "number"
      },
      "until": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "null while the alert is active."
      },
      "isUnknown": {
        "type": "boolean",
        "description": "True if the latest poll could not check the problem. `text` is then the last one seen."
      }
    },
    "required": [
      "kind",
      "subject",
      "text",
      "since",
      "until",
      "isUnknown"
    ]
  },
  "AuditList": {
    "type": "object",
    "properties": {
      "time": {
        "type": "number"
      },
      "entries": {
        "anyOf": [
          {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/AuditEntry"
            }
          },
          {
            "type": "null"
          }
        ],
        "description": "Newest first. null if the console is not embedded in a broker."
      },
      "topic": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "The topic that has all events, also older ones. null if `ottla.audit.topic` is not set."
      },
      "silent": {
        "type": "array",
        "items": {
          "type": "number"
        },
        "description": "Ids of brokers that did not report their events."
      }
    },
    "required": [
      "time",
      "entries",
      "topic",
      "silent"
    ],
    "description": "Who has changed the cluster, who was refused, and which logins have failed."
  },
  "OwnAudit": {
    "type": "object",
    "properties": {
      "broker": {
        "type": "number"
      },
      "clusterId": {
        "type": "string"
      },
      "entries": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/AuditEntry"
        }
      }
    },
    "required": [
      "broker",
      "clusterId",
      "entries"
    ]
  },
  "AuditResult": {
    "anyOf": [
      {
        "const": "done"
      },
      {
        "const": "checked"
      },
      {
        "const": "failed"
      },
      {
        "const": "refused"
      },
      {
        "const": "login"
      },
      {
        "const": "login failed"
      },
      {
        "const": "access"
      },
      {
        "const": "export"
      },
      {
        "const": "dropped"
      }
    ],
    "description": "`checked` is a validate-only request."
  },
  "AuditEntry": {
    "type": "object",
    "properties": {
      "broker": {
        "type": "number",
        "description": "The broker that got the request."
      },
      "id": {
        "type": "number",
        "description": "Unique per broker until it restarts."
      },
      "time": {
        "type": "number",
        "description": "Identical requests that changed nothing are merged. These are the times of the last and the first."
      },
      "firstTime": {
        "type": "number"
      },
      "count": {
        "type": "number"
      },
      "principal": {
        "type": "string",
        "description": "For example `User:alice`. Empty before the login."
      },
      "host": {
        "type": "string"
      },
      "api": {
        "type": "string",
        "description": "The name of Kafka's request, for example `CreateTopics`, or the route of a service."
      },
      "names": {
        "type": "array",
        "items": {
          "type": "string"
        },
        "description": "The resource of the event first. Then the topic of an offset, or the principal of an ACL."
      },
      "result": {
        "$ref": "#/components/schemas/AuditResult"
      },
      "errors": {
        "type": "array",
        "items": {
          "type": "string"
        }
      },
      "details": {
        "type": "string",
        "description": "The request or the missing permissions as JSON, or the reason of a failed login. A long text ends with `…`."
      }
    },
    "required": [
      "broker",
      "id",
      "time",
      "firstTime",
      "count",
      "principal",
      "host",
      "api",
      "names",
      "result",
      "errors",
      "details"
    ]
  },
  "TopicUsage": {
    "type": "object",
    "properties": {
      "uses": {
        "anyOf": [
          {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/UsageRow"
            }
          },
          {
            "type": "null"
          }
        ],
        "description": "The newest first. null if the brokers have no audit topic."
      },
      "warnings": {
        "type": "array",
        "items": {
          "type": "string"
        },
        "description": "Reasons why uses may be missing."
      }
    },
    "required": [
      "uses",
      "warnings"
    ]
  },
  "UsageRow": {
    "type": "object",
    "properties": {
      "topic": {
        "type": "string"
      },
      "action": {
        "anyOf": [
          {
            "const": "produced"
          },
          {
            "const": "consumed"
          }
        ]
      },
      "principal": {
        "type": "string"
      },
      "clientId": {
        "type": "string"
      },
      "hosts": {
        "type": "array",
        "items": {
          "type": "string"
        }
      },
      "bytes": {
        "type": "number"
      },
      "partitions": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/UsedOffsets"
        }
      },
      "firstTime": {
        "type": "number"
      },
      "lastTime": {
        "type": "number"
      }
    },
    "required": [
      "topic",
      "action",
      "principal",
      "clientId",
      "hosts",
      "bytes",
      "partitions",
      "firstTime",
      "lastTime"
    ],
    "description": "What one client has done with a topic."
  },
  "UsedOffsets": {
    "type": "object",
    "properties": {
      "partition": {
        "type": "number"
      },
      "from": {
        "type": "number",
        "description": "The lowest offset, and the one after the highest."
      },
      "to": {
        "type": "number"
      }
    },
    "required": [
      "partition",
      "from",
      "to"
    ]
  },
  "QuotaRow": {
    "type": "object",
    "properties": {
      "entity": {
        "type": "array",
        "items": {
          "type": "object",
          "properties": {
            "type": {
              "type": "string"
            },
            "name": {
              "anyOf": [
                {
                  "type": "string"
                },
                {
                  "type": "null"
                }
              ]
            }
          },
          "required": [
            "type",
            "name"
          ]
        },
        "description": "`type` is user, client-id or ip. A null `name` is the default for that type."
      },
      "key": {
        "type": "string",
        "description": "Kafka's name for the quota, such as producer_byte_rate."
      },
      "value": {
        "type": "number"
      }
    },
    "required": [
      "entity",
      "key",
      "value"
    ]
  },
  "QuotaList": {
    "type": "object",
    "properties": {
      "quotas": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/QuotaRow"
        }
      }
    },
    "required": [
      "quotas"
    ]
  },
  "Plan": {
    "type": "object",
    "properties": {
      "effects": {
        "type": "array",
        "items": {
          "type": "string"
        }
      },
      "settings": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/PlannedSetting"
        }
      },
      "warnings": {
        "type": "array",
        "items": {
          "type": "string"
        }
      },
      "confirmation": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "The name that the user must type, because data will be lost."
      },
      "token": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "Repeat the request with this as `plan` in its body. null if nothing would change: `warnings` gives the reason."
      }
    },
    "required": [
      "effects",
      "settings",
      "warnings",
      "confirmation",
      "token"
    ],
    "description": "What a change would do. A route that has the parameter `preview` returns it instead of making the change."
  },
  "PlannedSetting": {
    "type": "object",
    "properties": {
      "name": {
        "type": "string"
      },
      "before": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "null for a secret."
      },
      "after": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "null for a secret, and for a reset."
      },
      "isReset": {
        "type": "boolean"
      }
    },
    "required": [
      "name",
      "before",
      "after",
      "isReset"
    ]
  },
  "SchemaType": {
    "anyOf": [
      {
        "const": "AVRO"
      },
      {
        "const": "JSON"
      },
      {
        "const": "PROTOBUF"
      }
    ],
    "description": "API types for the schema registry. This file may import only other API types."
  },
  "SubjectList": {
    "type": "object",
    "properties": {
      "defaultLevel": {
        "type": "string",
        "description": "The compatibility level of subjects that have none of their own, for example BACKWARD."
      },
      "mayChange": {
        "type": "boolean",
        "description": "False if the user may only read."
      },
      "subjects": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/SubjectRow"
        }
      }
    },
    "required": [
      "defaultLevel",
      "mayChange",
      "subjects"
    ]
  },
  "SubjectRow": {
    "type": "object",
    "properties": {
      "name": {
        "type": "string"
      },
      "type": {
        "$ref": "#/components/schemas/SchemaType"
      },
      "version": {
        "type": "number"
      },
      "id": {
        "type": "number"
      },
      "topic": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "The topic to which the name belongs: `orders` for `orders-value`. null if the cluster has no such topic."
      },
      "isEnforced": {
        "type": "boolean",
        "description": "True if brokers of Ottla refuse records without this schema."
      }
    },
    "required": [
      "name",
      "type",
      "version",
      "id",
      "topic",
      "isEnforced"
    ],
    "description": "A subject with its newest version."
  },
  "SubjectPage": {
    "type": "object",
    "properties": {
      "subject": {
        "$ref": "#/components/schemas/SubjectRow"
      },
      "versions": {
        "type": "array",
        "items": {
          "type": "number"
        },
        "description": "The oldest first."
      },
      "ownLevel": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "The compatibility level. null if the subject uses `defaultLevel`."
      },
      "defaultLevel": {
        "type": "string"
      },
      "mayChange": {
        "type": "boolean",
        "description": "False if the user may only read."
      }
    },
    "required": [
      "subject",
      "versions",
      "ownLevel",
      "defaultLevel",
      "mayChange"
    ]
  },
  "TopicSubjects": {
    "type": "object",
    "properties": {
      "key": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/SchemaVersion"
          },
          {
            "type": "null"
          }
        ]
      },
      "value": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/SchemaVersion"
          },
          {
            "type": "null"
          }
        ]
      },
      "mayChange": {
        "type": "boolean",
        "description": "False if the user may only read."
      }
    },
    "required": [
      "key",
      "value",
      "mayChange"
    ],
    "description": "The newest versions of the subjects TOPIC-key and TOPIC-value. null if the registry has no such subject."
  },
  "SchemaVersion": {
    "type": "object",
    "properties": {
      "version": {
        "type": "number"
      },
      "id": {
        "type": "number"
      },
      "type": {
        "$ref": "#/components/schemas/SchemaType"
      },
      "text": {
        "type": "string",
        "description": "Pretty-printed."
      },
      "references": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/SchemaReference"
        },
        "description": "The schemas that this one uses."
      }
    },
    "required": [
      "version",
      "id",
      "type",
      "text",
      "references"
    ]
  },
  "SchemaReference": {
    "type": "object",
    "properties": {
      "name": {
        "type": "string",
        "description": "The name of a type or of a file in the text."
      },
      "subject": {
        "type": "string"
      },
      "version": {
        "type": "number"
      }
    },
    "required": [
      "name",
      "subject",
      "version"
    ]
  },
  "SchemaTypeScript": {
    "type": "object",
    "properties": {
      "text": {
        "type": "string"
      }
    },
    "required": [
      "text"
    ]
  },
  "SchemaProblem": {
    "type": "object",
    "properties": {
      "message": {
        "type": "string"
      },
      "rule": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "For example READER_FIELD_MISSING_DEFAULT_VALUE. null if only the message has it, as with Confluent's registry."
      },
      "path": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "The location in the schema: a JSON pointer, or a message and field name. null whenever `rule` is."
      }
    },
    "required": [
      "message",
      "rule",
      "path"
    ],
    "description": "A change that breaks a rule of compatibility."
  },
  "SchemaChanges": {
    "type": "object",
    "properties": {
      "from": {
        "type": "number"
      },
      "to": {
        "type": "number"
      },
      "lines": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/SchemaLine"
        }
      },
      "backward": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/SchemaProblem"
        },
        "description": "Why a consumer with `to` cannot read records that were written with `from`. Empty if it can."
      },
      "forward": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/SchemaProblem"
        },
        "description": "Why a consumer with `from` cannot read records that were written with `to`. Empty if it can."
      }
    },
    "required": [
      "from",
      "to",
      "lines",
      "backward",
      "forward"
    ]
  },
  "SchemaLine": {
    "type": "object",
    "properties": {
      "change": {
        "anyOf": [
          {
            "const": "same"
          },
          {
            "const": "removed"
          },
          {
            "const": "added"
          }
        ]
      },
      "text": {
        "type": "string"
      }
    },
    "required": [
      "change",
      "text"
    ]
  },
  "SchemaLocation": {
    "type": "object",
    "properties": {
      "path": {
        "type": "array",
        "items": {
          "type": "string"
        },
        "description": "Avro and JSON Schema: the keys from the root to the invalid value."
      },
      "line": {
        "type": "number",
        "description": "Protobuf: starts at 1."
      }
    },
    "required": []
  },
  "SchemaVerdict": {
    "type": "object",
    "properties": {
      "mistake": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "The parse error. null if the schema is valid."
      },
      "location": {
        "$ref": "#/components/schemas/SchemaLocation",
        "description": "The position of the parse error, if it is known."
      },
      "problems": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/SchemaProblem"
        },
        "description": "Why the compatibility level forbids it."
      },
      "sameAs": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "The version that has this schema already. null if it is new."
      }
    },
    "required": [
      "mistake",
      "problems",
      "sameAs"
    ]
  },
  "NamedFilter": {
    "type": "object",
    "properties": {
      "name": {
        "type": "string"
      },
      "filter": {
        "type": "string"
      }
    },
    "required": [
      "name",
      "filter"
    ],
    "description": "API types for shared filters and the catalog. This file may import only other API types."
  },
  "SharedFilters": {
    "type": "object",
    "properties": {
      "filters": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/NamedFilter"
        },
        "description": "Sorted by name."
      },
      "problem": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "Why the filters cannot be read. Then the list is empty."
      }
    },
    "required": [
      "filters",
      "problem"
    ]
  },
  "TopicEntry": {
    "type": "object",
    "properties": {
      "topic": {
        "type": "string"
      },
      "owner": {
        "type": "string"
      },
      "description": {
        "type": "string"
      },
      "tags": {
        "type": "array",
        "items": {
          "type": "string"
        }
      }
    },
    "required": [
      "topic",
      "owner",
      "description",
      "tags"
    ],
    "description": "An empty value means that it is not set."
  },
  "Catalog": {
    "type": "object",
    "properties": {
      "entries": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/TopicEntry"
        },
        "description": "Sorted by topic."
      },
      "problem": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "Why the catalog cannot be read. Then the list is empty."
      }
    },
    "required": [
      "entries",
      "problem"
    ]
  },
  "TagFlow": {
    "type": "object",
    "properties": {
      "flow": {
        "$ref": "#/components/schemas/Flow",
        "description": "Its `gaps` also name the schemas that are missing."
      },
      "paths": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/TagPath"
        },
        "description": "Sorted by tag."
      }
    },
    "required": [
      "flow",
      "paths"
    ]
  },
  "TagPath": {
    "type": "object",
    "properties": {
      "tag": {
        "type": "string"
      },
      "stops": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/LineageNode"
        },
        "description": "Confirmed nodes first."
      }
    },
    "required": [
      "tag",
      "stops"
    ],
    "description": "Where the fields with one tag go."
  },
  "LineageNode": {
    "type": "object",
    "properties": {
      "kind": {
        "anyOf": [
          {
            "const": "topic"
          },
          {
            "const": "group"
          }
        ]
      },
      "name": {
        "type": "string"
      },
      "isKnown": {
        "type": "boolean",
        "description": "True for a topic whose latest schema has the tag, and for a group that reads such a topic. Else: possible."
      },
      "fields": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/TagField"
        },
        "description": "The classified fields, for a confirmed topic."
      },
      "from": {
        "type": "array",
        "items": {
          "type": "string"
        },
        "description": "The topics from which a group gets the fields, or the groups that may write them to a topic."
      }
    },
    "required": [
      "kind",
      "name",
      "isKnown",
      "fields",
      "from"
    ]
  },
  "TagField": {
    "type": "object",
    "properties": {
      "field": {
        "type": "string"
      },
      "isEncrypted": {
        "type": "boolean",
        "description": "True if a rule tells writers to encrypt it."
      }
    },
    "required": [
      "field",
      "isEncrypted"
    ]
  },
  "MirrorList": {
    "type": "object",
    "properties": {
      "time": {
        "type": "number"
      },
      "mirrors": {
        "anyOf": [
          {
            "type": "array",
            "items": {
              "$ref": "#/components/schemas/MirrorRow"
            }
          },
          {
            "type": "null"
          }
        ],
        "description": "null if the user may not see mirrors. Apache Kafka has none."
      }
    },
    "required": [
      "time",
      "mirrors"
    ],
    "description": "What the API returns about mirrors. Times are in ms since 1970."
  },
  "MirrorProgress": {
    "type": "object",
    "properties": {
      "lag": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "In records. null if it is unknown."
      },
      "lagMs": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "The time since the mirror was last caught up. null if it never was."
      },
      "lastContactMs": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "When the source cluster last responded."
      }
    },
    "required": [
      "lag",
      "lagMs",
      "lastContactMs"
    ]
  },
  "MirrorRow": {
    "type": "object",
    "properties": {
      "name": {
        "type": "string"
      },
      "from": {
        "type": "string",
        "description": "The source cluster's bootstrap servers."
      },
      "topics": {
        "type": "string",
        "description": "A regular expression."
      },
      "state": {
        "anyOf": [
          {
            "const": "mirroring"
          },
          {
            "const": "paused"
          },
          {
            "const": "promoting"
          },
          {
            "const": "stopping"
          },
          {
            "const": "stopped"
          }
        ]
      },
      "problems": {
        "type": "array",
        "items": {
          "type": "string"
        },
        "description": "Describes anything that the mirror should copy but cannot."
      },
      "warnings": {
        "type": "array",
        "items": {
          "type": "string"
        }
      },
      "waitingFor": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "What a promotion or a stop waits for."
      },
      "partitions": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/MirrorPartitionRow"
        }
      }
    },
    "required": [
      "name",
      "from",
      "topics",
      "state",
      "problems",
      "warnings",
      "waitingFor",
      "partitions"
    ]
  },
  "MirrorPartitionRow": {
    "type": "object",
    "properties": {
      "topic": {
        "type": "string"
      },
      "partition": {
        "type": "number"
      },
      "state": {
        "anyOf": [
          {
            "const": "mirroring"
          },
          {
            "const": "paused"
          },
          {
            "const": "waiting"
          },
          {
            "const": "failed"
          },
          {
            "const": "truncating"
          },
          {
            "const": "stopping"
          },
          {
            "const": "stopped"
          }
        ]
      },
      "reason": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ]
      },
      "gap": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "Describes records that the source has deleted before they were copied."
      }
    },
    "required": [
      "topic",
      "partition",
      "state",
      "reason",
      "gap"
    ]
  },
  "SqlPage": {
    "type": "object",
    "properties": {
      "queries": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/SqlQueryRow"
        }
      },
      "sources": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/SqlSourceRow"
        },
        "description": "The declared streams and tables."
      }
    },
    "required": [
      "queries",
      "sources"
    ]
  },
  "SqlQueryRow": {
    "type": "object",
    "properties": {
      "id": {
        "type": "string"
      },
      "statement": {
        "type": "string"
      },
      "isPaused": {
        "type": "boolean"
      },
      "lateRecords": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "The records that the SQL server has dropped since it started. null without READ for the sources."
      },
      "skippedRecords": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ]
      },
      "unmatchedRecords": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ]
      },
      "roundedRecords": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ]
      },
      "failedExpressions": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ]
      },
      "failure": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "Why the query has failed. null while it is running."
      },
      "problem": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "Describes the last skipped record or failed expression."
      },
      "reads": {
        "type": "array",
        "items": {
          "type": "string"
        }
      },
      "writes": {
        "type": "array",
        "items": {
          "type": "string"
        }
      },
      "group": {
        "type": "string"
      },
      "unread": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Int64"
          },
          {
            "type": "null"
          }
        ],
        "description": "The lag in records. null before the first commit."
      },
      "lagMs": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ]
      },
      "perSecond": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "The input rate, in records per second."
      }
    },
    "required": [
      "id",
      "statement",
      "isPaused",
      "lateRecords",
      "skippedRecords",
      "unmatchedRecords",
      "roundedRecords",
      "failedExpressions",
      "failure",
      "problem",
      "reads",
      "writes",
      "group",
      "unread",
      "lagMs",
      "perSecond"
    ],
    "description": "A persistent query."
  },
  "SqlSourceRow": {
    "type": "object",
    "properties": {
      "name": {
        "type": "string"
      },
      "kind": {
        "anyOf": [
          {
            "const": "stream"
          },
          {
            "const": "table"
          }
        ]
      },
      "topic": {
        "type": "string"
      },
      "columns": {
        "type": "array",
        "items": {
          "type": "string"
        }
      }
    },
    "required": [
      "name",
      "kind",
      "topic",
      "columns"
    ]
  },
  "SqlProgress": {
    "type": "object",
    "properties": {
      "result": {
        "$ref": "#/components/schemas/SqlResult",
        "description": "Replaces the previous result."
      },
      "note": {
        "type": "string",
        "description": "A statement's outcome, a skipped record, or a masking notice."
      }
    },
    "required": [],
    "description": "A line of the response to statements."
  },
  "SqlResult": {
    "type": "object",
    "properties": {
      "columns": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/SqlColumn"
        }
      },
      "rows": {
        "type": "array",
        "items": {
          "type": "array",
          "items": {
            "anyOf": [
              {
                "type": "string"
              },
              {
                "type": "null"
              }
            ]
          }
        },
        "description": "Each has a string or null for each column. Long strings are cut off."
      },
      "total": {
        "type": "number",
        "description": "Also counts the rows that are left out."
      },
      "kind": {
        "anyOf": [
          {
            "const": "whole"
          },
          {
            "const": "first"
          },
          {
            "const": "newest"
          },
          {
            "const": "table"
          },
          {
            "const": "windows"
          }
        ],
        "description": "`first`: more rows exist. `newest`: the rows of a stream, the newest first. `table`: the first rows of a live table. `windows`: the latest windows of a live table."
      },
      "isTable": {
        "type": "boolean",
        "description": "True if the query computes one row per key or window, rather than a list of events."
      },
      "isCaughtUp": {
        "type": "boolean",
        "description": "False while the query reads the records that existed at its start."
      }
    },
    "required": [
      "columns",
      "rows",
      "total",
      "kind",
      "isTable",
      "isCaughtUp"
    ]
  },
  "SqlColumn": {
    "type": "object",
    "properties": {
      "name": {
        "type": "string"
      },
      "isNumber": {
        "type": "boolean"
      },
      "isKey": {
        "type": "boolean"
      },
      "time": {
        "anyOf": [
          {
            "const": "window"
          },
          {
            "const": "record"
          },
          {
            "type": "null"
          }
        ],
        "description": "Set for a window bound or a record timestamp. Numbers are then epoch ms."
      }
    },
    "required": [
      "name",
      "isNumber",
      "isKey",
      "time"
    ]
  },
  "SqlCheck": {
    "type": "object",
    "properties": {
      "syntaxError": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/SqlSyntaxError"
          },
          {
            "type": "null"
          }
        ],
        "description": "The first syntax error. null if the statements parse."
      }
    },
    "required": [
      "syntaxError"
    ]
  },
  "SqlSyntaxError": {
    "type": "object",
    "properties": {
      "message": {
        "type": "string"
      },
      "offset": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "The character offset in the statements."
      }
    },
    "required": [
      "message",
      "offset"
    ]
  },
  "SqlFields": {
    "type": "object",
    "properties": {
      "fields": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/SqlField"
        }
      }
    },
    "required": [
      "fields"
    ]
  },
  "SqlField": {
    "type": "object",
    "properties": {
      "name": {
        "type": "string"
      },
      "type": {
        "type": "string"
      },
      "fields": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/SqlField"
        },
        "description": "Empty unless the type is STRUCT."
      }
    },
    "required": [
      "name",
      "type",
      "fields"
    ],
    "description": "A column, or a field of a struct."
  },
  "TransactionRow": {
    "type": "object",
    "properties": {
      "id": {
        "type": "string",
        "description": "The transactional id."
      },
      "state": {
        "type": "string",
        "description": "Kafka's name for the state, such as Ongoing or PrepareCommit."
      },
      "producerId": {
        "$ref": "#/components/schemas/Int64"
      },
      "producerEpoch": {
        "type": "number"
      },
      "ageMs": {
        "anyOf": [
          {
            "type": "number"
          },
          {
            "type": "null"
          }
        ],
        "description": "The time since the transaction began. null if it is no longer open."
      },
      "timeoutMs": {
        "type": "number"
      },
      "topics": {
        "type": "array",
        "items": {
          "type": "string"
        },
        "description": "Brokers omit the topics that the user is not authorized to describe."
      },
      "partitionCount": {
        "type": "number"
      }
    },
    "required": [
      "id",
      "state",
      "producerId",
      "producerEpoch",
      "ageMs",
      "timeoutMs",
      "topics",
      "partitionCount"
    ]
  },
  "TransactionList": {
    "type": "object",
    "properties": {
      "transactions": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/TransactionRow"
        },
        "description": "Oldest first."
      },
      "total": {
        "type": "number",
        "description": "The number of open transactions found, which exceeds the length of a truncated list."
      },
      "failures": {
        "type": "array",
        "items": {
          "type": "object",
          "properties": {
            "broker": {
              "type": "number"
            },
            "reason": {
              "type": "string"
            }
          },
          "required": [
            "broker",
            "reason"
          ]
        },
        "description": "The brokers whose transactions may be missing."
      }
    },
    "required": [
      "transactions",
      "total",
      "failures"
    ]
  },
  "TransactionPartition": {
    "type": "object",
    "properties": {
      "topic": {
        "type": "string"
      },
      "partition": {
        "type": "number"
      },
      "firstOffset": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Int64"
          },
          {
            "type": "null"
          }
        ],
        "description": "The transaction's first offset. null if it has no pending records here, or if `problem` is set."
      },
      "blockedRecords": {
        "anyOf": [
          {
            "$ref": "#/components/schemas/Int64"
          },
          {
            "type": "null"
          }
        ],
        "description": "The distance from `firstOffset` to the high watermark, which read_committed consumers cannot read yet."
      },
      "groups": {
        "type": "array",
        "items": {
          "type": "string"
        },
        "description": "The groups that consume the topic. Brokers do not report their isolation level."
      },
      "problem": {
        "anyOf": [
          {
            "type": "string"
          },
          {
            "type": "null"
          }
        ],
        "description": "Why the offsets are unknown."
      }
    },
    "required": [
      "topic",
      "partition",
      "firstOffset",
      "blockedRecords",
      "groups",
      "problem"
    ]
  },
  "TransactionPage": {
    "type": "object",
    "properties": {
      "transaction": {
        "$ref": "#/components/schemas/TransactionRow"
      },
      "partitions": {
        "type": "array",
        "items": {
          "$ref": "#/components/schemas/TransactionPartition"
        }
      }
    },
    "required": [
      "transaction",
      "partitions"
    ]
  }
}
