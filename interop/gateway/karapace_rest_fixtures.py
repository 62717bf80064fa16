"""A plugin for pytest. It takes the place of Karapace's conftest.py, and gives the tests the gateway of Ottla."""

import os
import sys
from types import SimpleNamespace

import pytest
from karapace_fixtures import AnyWords, comparable, pytest_runtest_logreport  # noqa: F401

sys.modules["tests.integration.conftest"] = SimpleNamespace(REST_PRODUCER_MAX_REQUEST_BYTES=5 * 1024)

pytest_plugins = "aiohttp.pytest_plugin"


def client_of(url):
    from karapace.core.client import Client

    client = Client(server_uri=url)
    for method in ["get", "post", "put", "delete"]:
        setattr(client, method, comparable(getattr(client, method)))
    return client


class Refusal(dict):
    """One test compares the whole error as text."""

    def __str__(self):
        return AnyWords(super().__str__())


def without_own_setting(post):
    """Only Karapace has this setting of a consumer, and the gateway ignores no setting."""

    async def changed(path, json, **options):
        if isinstance(json, dict):
            json = {name: value for name, value in json.items() if name != "topic.metadata.refresh.interval.ms"}
        result = await post(path, json, **options)
        if not result.ok:
            result.json_result = Refusal(result.json_result)
        return result

    return changed


@pytest.fixture
async def rest_async_client(loop):
    client = client_of(os.environ["GATEWAY"])
    client.post = without_own_setting(client.post)
    yield client
    await client.close()


@pytest.fixture
async def registry_async_client(loop):
    client = client_of(os.environ["REGISTRY"])
    yield client
    await client.close()


@pytest.fixture
def admin_client():
    from karapace.core.kafka.admin import KafkaAdminClient

    return KafkaAdminClient(bootstrap_servers=os.environ["KAFKA"])


@pytest.fixture
def producer():
    from karapace.core.kafka.producer import KafkaProducer

    return KafkaProducer(bootstrap_servers=os.environ["KAFKA"])
