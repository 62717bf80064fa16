"""Writes and reads values with Confluent's serializers, which execute the rules of the registry.

Run with: python3 contracts.py REGISTRY MODULES
Each line of the input is a step as JSON: `format`, `topic`, `aheadMs`, and `value` to write or `hex` to read.
Each line of the output has `hex`, `value` or `error`.
"""

import json
import sys

sys.path.insert(0, sys.argv[2])

from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.schema_registry.rules.cel.cel_executor import CelExecutor
from confluent_kafka.schema_registry.rules.cel.cel_field_executor import CelFieldExecutor
from confluent_kafka.schema_registry.rules.encryption.awskms.aws_driver import AwsKmsDriver
from confluent_kafka.schema_registry.rules.encryption.encrypt_executor import Clock, EncryptionExecutor
from confluent_kafka.schema_registry.rules.encryption.encrypt_executor import FieldEncryptionExecutor
from confluent_kafka.schema_registry.rules.encryption.hcvault.hcvault_driver import HcVaultKmsDriver
from confluent_kafka.schema_registry.rules.encryption.localkms.local_driver import LocalKmsDriver
from confluent_kafka.schema_registry.rules.jsonata.jsonata_executor import JsonataExecutor
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory


class ClockAhead(Clock):
    ms = 0

    def now(self):
        return super().now() + self.ms


clock = ClockAhead()
for part in CelExecutor, CelFieldExecutor, JsonataExecutor, AwsKmsDriver, HcVaultKmsDriver, LocalKmsDriver:
    part.register()

file = descriptor_pb2.FileDescriptorProto(name='person.proto', package='shop', syntax='proto3')
message = file.message_type.add(name='Person')
message.field.add(name='email', number=1, type=9, label=1)
message.field.add(name='age', number=2, type=5, label=1)
Person = message_factory.GetMessageClass(descriptor_pool.Default().Add(file).message_types_by_name['Person'])
LATEST = {'auto.register.schemas': False, 'use.latest.version': True}


def write(registry, format, value, context):
    if format == 'Avro':
        return AvroSerializer(registry, conf=LATEST)(value, context)
    if format == 'Json':
        return JSONSerializer(None, registry, conf=LATEST)(value, context)
    return ProtobufSerializer(Person, registry, LATEST)(Person(**value), context)


def read(registry, format, data, context):
    conf = {'use.latest.version': True}
    if format == 'Avro':
        return AvroDeserializer(registry, conf=conf)(data, context)
    if format == 'Json':
        return JSONDeserializer(None, schema_registry_client=registry, conf=conf)(data, context)
    person = ProtobufDeserializer(Person, {}, registry)(data, context)
    return {'email': person.email, 'age': person.age}


for line in sys.stdin:
    step = json.loads(line)
    clock.ms = step['aheadMs']
    # Each step begins without cached keys.
    for executor in EncryptionExecutor, FieldEncryptionExecutor:
        executor.register_with_clock(clock)
    registry = SchemaRegistryClient({'url': sys.argv[1]})
    context = SerializationContext(step['topic'], MessageField.VALUE, [])
    try:
        if 'hex' in step:
            result = {'value': read(registry, step['format'], bytes.fromhex(step['hex']), context)}
        else:
            result = {'hex': write(registry, step['format'], step['value'], context).hex()}
    except Exception as error:
        result = {'error': f'{error!r} {error.__cause__!r}'}
    print(json.dumps(result), flush=True)
