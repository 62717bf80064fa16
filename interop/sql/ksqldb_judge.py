"""Uses a SQL server with the client `ksqldb`, and prints what it gets as JSON."""
import asyncio
import json
import sys

from ksqldb import KSQLdbClient

client = KSQLdbClient(sys.argv[1])


async def first_changes():
    select = "select name, count(*) as n from visits group by name emit changes;"
    lines = []
    async for line in client.query_async(select, {"auto.offset.reset": "earliest"}, timeout=60):
        lines.append(line)
        if len(lines) == 4:
            assert client.close_query(lines[0]["queryId"])
    return lines


created = client.ksql("create stream visits (name string key, n int) with (kafka_topic = 'visits', partitions = 1, value_format = 'avro');")
acks = client.inserts_stream("visits", [{"name": name, "n": 1} for name in "aba"])
rows = client.query_sync("select * from visits where name = 'b';", timeout=60)
print(json.dumps({"created": created, "acks": acks, "rows": rows, "changes": asyncio.run(first_changes())}))
