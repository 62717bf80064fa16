"""Reads a record of a converter with Confluent's client, and prints a record of this client in hex.

Run with: python3 converters.py MODULES REGISTRY avro|json|protobuf < RECORD
"""

import base64
import json
import sys
from datetime import date, datetime, timezone
from decimal import Decimal

sys.path.insert(0, sys.argv[1])

from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.serialization import MessageField, SerializationContext

registry = SchemaRegistryClient({'url': sys.argv[2]})
kind = sys.argv[3]
record = sys.stdin.buffer.read()
theirs, ours = (SerializationContext(f'by-{who}-{kind}', MessageField.VALUE) for who in ('ottla', 'python'))
AT = datetime(2026, 2, 3, 12, 34, 56, 789000, timezone.utc)
COMMON = {'id': 9007199254740993, 'small': -7, 'tags': ['a', 'ü'], 'place': {'city': 'Bonn'}}
PRICE = base64.b64encode((-1250).to_bytes(2, 'big', signed=True)).decode()


def check(read, **wanted):
    if read != {**COMMON, **wanted}:
        raise RuntimeError(f'the client has read {read!r}')


def avro():
    from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer

    read = AvroDeserializer(registry)(record, theirs)
    check(read, note=None, price=Decimal('-12.50'), day=date(2026, 2, 3), at=AT, counts={'a': 1})
    types = {
        'id': 'long',
        'mood': {'type': 'enum', 'name': 'Mood', 'symbols': ['glad', 'sad']},
        'price': {'type': 'bytes', 'logicalType': 'decimal', 'precision': 10, 'scale': 2},
        'at': {'type': 'long', 'logicalType': 'timestamp-millis'},
        'note': ['null', 'string'],
        'either': ['string', 'double'],
        'counts': {'type': 'map', 'values': 'int'},
    }
    schema = {'type': 'record', 'name': 'Visit', 'fields': [{'name': name, 'type': one} for name, one in types.items()]}
    value = {'id': 7, 'mood': 'sad', 'price': Decimal('12.50'), 'at': AT, 'note': None, 'either': 1.5, 'counts': {'a': 1}}
    return AvroSerializer(registry, json.dumps(schema))(value, ours)


def json_schema():
    from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer

    # The client also checks the value against the registered schema.
    read = JSONDeserializer(None, schema_registry_client=registry)(record, theirs)
    check(read, note=None, price=PRICE, day=20487, at=1770122096789, counts={'a': 1})
    properties = {
        'id': {'type': 'integer'},
        'mood': {'enum': ['glad', 'sad']},
        'note': {'type': 'string'},
        'place': {'$ref': '#/$defs/place'},
    }
    place = {'type': 'object', 'properties': {'city': {'type': ['string', 'null']}}}
    schema = {'title': 'Visit', 'type': 'object', 'properties': properties, 'required': ['id'], '$defs': {'place': place}}
    return JSONSerializer(json.dumps(schema), registry)({'id': 7, 'mood': 'sad', 'place': {'city': 'Bonn'}}, ours)


def protobuf():
    from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
    from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory

    def class_of(file, name):
        descriptor_pool.Default().Add(file)
        return message_factory.GetMessageClass(descriptor_pool.Default().FindMessageTypeByName(name))

    # A program would compile the file. Here its descriptor comes from the registry.
    serialized = registry.get_latest_version(f'{theirs.topic}-value', 'serialized').schema.schema_str
    file = descriptor_pb2.FileDescriptorProto.FromString(base64.b64decode(serialized))
    file.name = 'order.proto'
    options = {'use.deprecated.format': False}
    read = json_format.MessageToDict(ProtobufDeserializer(class_of(file, 'shop.Order'), options, registry)(record, theirs))
    day = {'year': 2026, 'month': 2, 'day': 3}
    price = {'value': PRICE, 'scale': 2}
    check(read, id=str(COMMON['id']), price=price, day=day, at='2026-02-03T12:34:56.789Z', counts=[{'key': 'a', 'value': 1}])

    file = descriptor_pb2.FileDescriptorProto(name='visit.proto', package='web', syntax='proto3')
    file.dependency.append('google/protobuf/timestamp.proto')
    mood = file.enum_type.add(name='Mood')
    mood.value.add(name='GLAD', number=0)
    mood.value.add(name='SAD', number=1)
    file.message_type.add(name='Other')
    message = file.message_type.add(name='Visit')
    entry = message.nested_type.add(name='CountsEntry')
    entry.options.map_entry = True
    entry.field.add(name='key', number=1, type=9, label=1)
    entry.field.add(name='value', number=2, type=5, label=1)
    message.oneof_decl.add(name='remark')
    message.field.add(name='id', number=1, type=3, label=1)
    message.field.add(name='mood', number=2, type=14, label=1, type_name='.web.Mood')
    message.field.add(name='at', number=3, type=11, label=1, type_name='.google.protobuf.Timestamp')
    message.field.add(name='counts', number=4, type=11, label=3, type_name='.web.Visit.CountsEntry')
    message.field.add(name='note', number=5, type=9, label=1, oneof_index=0)
    message.field.add(name='tags', number=6, type=9, label=3)
    visit = class_of(file, 'web.Visit')
    return ProtobufSerializer(visit, registry, options)(visit(id=7, mood='SAD', at=AT, counts={'a': 1}, tags=['a']), ours)


print({'avro': avro, 'json': json_schema, 'protobuf': protobuf}[kind]().hex())
