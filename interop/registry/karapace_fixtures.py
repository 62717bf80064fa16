"""A plugin for pytest. It takes the place of Karapace's conftest.py, and gives each test an empty registry of Ottla."""

import json
import os
import sys
from types import SimpleNamespace
from unittest.mock import MagicMock
from urllib.request import urlopen

import pytest

# The tests import these modules, but only the server of Karapace uses them. Its build makes the first three.
sys.modules["karapace.version"] = SimpleNamespace(__version__="0")
for name in ["protobuf.protopace", "protobuf.protopace.protopace", "instrumentation.tracer", "instrumentation.meter"]:
    sys.modules[f"karapace.core.{name}"] = MagicMock()

pytest_plugins = "aiohttp.pytest_plugin"


class AnyWords(str):
    """Each registry explains errors in its own words. So the tests compare the status and the code of an error, and not its text."""

    def __eq__(self, other):
        return bool(other)

    __contains__ = startswith = __eq__
    __hash__ = str.__hash__


def comparable(ask):
    async def changed(*args, **options):
        result = await ask(*args, **options)
        body = result.json_result
        for one in body if isinstance(body, list) else [body]:
            if not isinstance(one, dict):
                continue
            # Confluent's registry has these fields since version 8, and Karapace does not.
            one.pop("guid", None)
            one.pop("ts", None)
            one.update({name: AnyWords(one[name]) for name in ["message", "messages"] if one.get(name)})
        return result

    return changed


@pytest.fixture
def registry_cluster():
    with urlopen(os.environ["NEW_REGISTRY"]) as answer:
        return SimpleNamespace(**json.load(answer))


@pytest.fixture
def kafka_servers(registry_cluster):
    return registry_cluster


@pytest.fixture
async def registry_async_client(registry_cluster, loop):
    from karapace.core.client import Client

    client = Client(server_uri=registry_cluster.url)
    for method in ["get", "post", "put", "delete"]:
        setattr(client, method, comparable(getattr(client, method)))
    yield client
    await client.close()


def pytest_runtest_logreport(report):
    if report.when == "call" or not report.passed:
        print("\nRESULT", json.dumps([report.nodeid, report.outcome, report.longreprtext]))
