// The tests of Karapace's REST proxy that the gateway fails on purpose.
import type { Difference } from '../registry/karapace.ts'

export const DIFFERENCES: readonly Difference[] = [
  {
    reason: "The test needs Karapace's insides, its own path, its own setting, or a line of its log.",
    tests: [
      'test_health_endpoint',
      'test_internal',
      'test_publish_with_schema_id_of_another_subject_novalidation',
      'test_offsets_no_payload',
    ],
  },
  { reason: 'The limits of the gateway are higher.', tests: ['test_request_body_too_large', 'test_too_large_record'] },
  {
    reason:
      'The codes differ: 40401 for an unknown topic, 42203 for a value that does not fit, 409 for a schema that does not, and 422 for each wrong field.',
    tests: [
      'test_topics',
      'test_publish_with_incompatible_data',
      'test_publish_invalid_data_for_schema',
      'test_publish_with_incompatible_schema',
      'test_publish_malformed_requests',
    ],
  },
  { reason: 'The path has two slashes in a row.', tests: ['test_seek[pyloop-/]'] },
  {
    reason: "The gateway writes Avro's own JSON, in which a value of a union names its branch.",
    tests: ['test_consume_complex_union_avro_schema_does_not_500', 'test_consume_debezium_bytes_schema_does_not_500'],
  },
]
