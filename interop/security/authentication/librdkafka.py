# librdkafka for authentication.test.ts. clients.ts describes the input and the output.
import json
import sys

sys.path.insert(0, sys.argv[1])
from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition


def settings_of(attempt):
    settings = {"bootstrap.servers": attempt["bootstrap"], "ssl.ca.location": attempt["ca"], "log_level": 0}
    mechanism = attempt.get("mechanism")
    settings["security.protocol"] = "SSL" if mechanism is None else "SASL_SSL"
    if "certificate" in attempt:
        settings["ssl.certificate.location"] = settings["ssl.key.location"] = attempt["certificate"]
    if mechanism is not None:
        settings["sasl.mechanism"] = mechanism
    if "username" in attempt:
        settings["sasl.username"] = attempt["username"]
        settings["sasl.password"] = attempt["password"]
    if "tokenUrl" in attempt:
        settings["sasl.oauthbearer.method"] = "oidc"
        settings["sasl.oauthbearer.client.id"] = settings["sasl.oauthbearer.client.secret"] = "alice"
        settings["sasl.oauthbearer.token.endpoint.url"] = attempt["tokenUrl"]
    return settings


def outcome_of(attempt):
    results = []

    def on_error(error):
        # librdkafka tries again after other errors, until the record is too old.
        if error.code() == KafkaError._AUTHENTICATION or "alert" in error.str():
            results.append(error)

    producer = Producer({**settings_of(attempt), "error_cb": on_error, "message.timeout.ms": 30000})
    producer.produce(attempt["topic"], "hello", callback=lambda error, _: results.append(error))
    while not results:
        producer.poll(0.02)
    if results[0] is not None:
        producer.purge()
        producer.flush()
        return str(results[0])
    consumer = Consumer({**settings_of(attempt), "group.id": attempt["topic"], "enable.auto.commit": False})
    consumer.assign([TopicPartition(attempt["topic"], 0, 0)])
    record = consumer.poll(30)
    consumer.close()
    if record is None:
        return "no record"
    return str(record.error() or "read " + record.value().decode())


for attempt in json.load(sys.stdin):
    print(outcome_of(attempt).replace("\n", " "))
