// The tests of Karapace that Ottla fails on purpose.
import type { Difference } from './karapace.ts'

export const DIFFERENCES: readonly Difference[] = [
  {
    reason: "Karapace stores another text, for example with sorted keys. Ottla writes Avro as Java's library does.",
    tests: [
      'test_record_schema_subject_compatibility',
      'test_schema_same_subject_unnamed',
      'test_basic_avro_references',
      'test_malformed_kafka_message',
      'test_protobuf_binary_serialized',
    ],
  },
  {
    reason: 'Without `normalize`, a JSON Schema with its keys in another order is another schema.',
    tests: ['test_schema_json_subject_comparison'],
  },
  {
    reason: 'Ottla does not have the parameter `includeSubjects`. `/schemas/ids/{id}/subjects` has the same response.',
    tests: ['test_union_comparing_to_other_types', 'test_get_schema_with_subjects'],
  },
  {
    reason: 'An unknown type of schema has the code 42201 of an invalid schema, and not 422.',
    tests: [
      'test_regression_compatibility_should_not_give_internal_server_error_on_invalid_schema_type',
      'test_regression_invalid_schema_type_should_not_give_internal_server_error',
    ],
  },
  {
    reason:
      'The test registers an invalid schema: with a wrong default, a hyphen in a name, or an import without its reference.',
    tests: [
      'test_full_transitive_failure',
      'test_schema_non_compliant_namespace_in_existing',
      'test_schema_non_compliant_name_in_existing',
      ...['None', 'rule_set1'].flatMap((rules) =>
        ['None', 'metadata1'].flatMap((metadata) =>
          [0, 1].map(
            (at) =>
              `test_references[pyloop-${rules}-${metadata}-registry_cluster${at}-With reference to nested message]`,
          ),
        ),
      ),
    ],
  },
  {
    reason: 'Every schema is compatible with the latest version of a subject that has none. Karapace answers 404.',
    tests: ['test_schema_compatibility[pyloop-test_case6]', 'test_schema_compatibility[pyloop-test_case7]'],
  },
  {
    reason: "As in Confluent's registry, a reference of a deleted version prevents only a permanent deletion.",
    tests: ['test_protobuf_schema_references', 'test_protobuf_schema_verifier'],
  },
  {
    reason: 'Ottla accepts a new JSON Schema that allows all old values. These tests expect a refusal.',
    tests: [
      'test_schemaregistry_schemaregistry_extra_field_with_closed_model_is_incompatible',
      'test_schemaregistry_array_and_tuples_are_incompatible',
      'test_schemaregistry_true_schema_is_compatible_with_object',
      'test_schemaregistry_true_and_false_schemas',
      'test_schemaregistry_object_properties',
      'test_schemaregistry_property_names',
    ],
  },
  {
    reason: 'Ottla refuses the JSON Schema `false` after `true`, because it allows no old value.',
    tests: ['test_schemaregistry_boolean_schemas_are_backward_compatible'],
  },
  { reason: 'The test starts servers of Karapace itself.', tests: ['test_registering_normalized_schema'] },
]
