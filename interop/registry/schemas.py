"""Writes and reads records with the Avro, JSON Schema and Protobuf serializers of Confluent's client.

Run with: python3 schemas.py BOOTSTRAP REGISTRY MODULES [enforced]
With `enforced`, the broker must refuse records without a schema.
"""

import sys
import time
from uuid import uuid4

sys.path.insert(0, sys.argv[3])

from confluent_kafka import Consumer, KafkaError, Producer
from confluent_kafka.schema_registry import Metadata, MetadataProperties, Schema, SchemaRegistryClient
from confluent_kafka.schema_registry import header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.error import SchemaRegistryError
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory, timestamp_pb2
from google.type import money_pb2

bootstrap, url = sys.argv[1:3]
registry = SchemaRegistryClient({'url': url})
AVRO = '{"type":"record","name":"Order","fields":[{"name":"id","type":"string"},{"name":"total","type":["null","double"],"default":null}]}'
JSON = '{"type":"object","title":"Order","properties":{"id":{"type":"string"}},"required":["id"]}'


def exchange(topic, serializer, deserializer, value):
    context = SerializationContext(topic, MessageField.VALUE, [])
    producer = Producer({'bootstrap.servers': bootstrap})
    payload = serializer(value, context)
    producer.produce(topic, payload, headers=context.headers)
    producer.flush(30)
    consumer = Consumer({'bootstrap.servers': bootstrap, 'group.id': str(uuid4()), 'auto.offset.reset': 'earliest'})
    consumer.subscribe([topic])
    message = consumer.poll(30)
    if message is None or message.error():
        raise RuntimeError(f'{topic}: no record, {message and message.error()}')
    read = deserializer(message.value(), SerializationContext(topic, MessageField.VALUE, message.headers()))
    consumer.close()
    if read != value:
        raise RuntimeError(f'{topic}: {read!r} instead of {value!r}')


order = {'id': 'a', 'total': 1.5}
exchange('avro', AvroSerializer(registry, AVRO), AvroDeserializer(registry), order)
in_header = {'schema.id.serializer': header_schema_id_serializer}
exchange('avro-header', AvroSerializer(registry, AVRO, conf=in_header), AvroDeserializer(registry), order)
exchange('json', JSONSerializer(JSON, registry), JSONDeserializer(None, schema_registry_client=registry), {'id': 'a'})

file = descriptor_pb2.FileDescriptorProto(name='order.proto', package='shop', syntax='proto3')
file.dependency.extend(['google/protobuf/timestamp.proto', 'google/type/money.proto'])
message = file.message_type.add(name='Order')
message.field.add(name='id', number=1, type=9, label=1)
message.field.add(name='at', number=2, type=11, label=1, type_name='.google.protobuf.Timestamp')
message.field.add(name='price', number=3, type=11, label=1, type_name='.google.type.Money')
descriptor = descriptor_pool.Default().Add(file) or descriptor_pool.Default().FindFileByName('order.proto')
Order = message_factory.GetMessageClass(descriptor.message_types_by_name['Order'])
bill = Order(id='a', at=timestamp_pb2.Timestamp(seconds=5), price=money_pb2.Money(currency_code='EUR', units=7))
proto = {'use.deprecated.format': False}
exchange('protobuf', ProtobufSerializer(Order, registry, proto), ProtobufDeserializer(Order, proto, registry), bill)

try:
    registry.register_schema('avro-value', Schema(AVRO.replace('"string"', '"int"'), 'AVRO'))
    raise RuntimeError('an incompatible schema was accepted')
except SchemaRegistryError as error:
    if error.http_status_code != 409:
        raise


def error_of(topic, value):
    errors = []
    producer = Producer({'bootstrap.servers': bootstrap})
    producer.produce(topic, value, on_delivery=lambda error, _: errors.append(error))
    producer.flush(30)
    return errors[0]


if sys.argv[4:] == ['enforced']:
    enforced = Metadata(None, MetadataProperties({'ottla.enforce': 'value'}), None)
    registry.register_schema('checked-value', Schema(AVRO, 'AVRO', metadata=enforced))
    end = time.monotonic() + 60
    while (error := error_of('checked', b'plain')) is None and time.monotonic() < end:
        time.sleep(0.05)
    if error is None or error.code() != KafkaError.INVALID_RECORD:
        raise RuntimeError(f'a record without a schema: {error}')
    context = SerializationContext('checked', MessageField.VALUE, [])
    error = error_of('checked', AvroSerializer(registry, AVRO)(order, context))
    if error is not None:
        raise RuntimeError(f'a record with a schema: {error}')
