"""Keeps the requests of schemathesis away from the rest of the machine, and directs them to existing names."""

from urllib.parse import urljoin

import requests
import schemathesis

# A followed log does not end. The other fields would adopt, read or mount paths of the machine that runs this test,
# or need its /etc/fuse.conf.
NEVER = {"follow", "from", "passfile", "mountpoint", "login", "allow_other"}
# The doctor repairs the machine. The alerts would run invented commands, and fetch invented addresses.
OUTSIDE = {"/v1/doctor/fix", "/v1/alerts"}
# These are only tried with invented names, because the other requests need the existing buckets.
ENDS = {"/v1/buckets/{bucket}", "/buckets/{bucket}"}


def without(node):
    """Remove the fields that are never sent from all objects."""
    if isinstance(node, list):
        for each in node:
            without(each)
    elif isinstance(node, dict):
        for name in NEVER & node.get("properties", {}).keys():
            del node["properties"][name]
        for each in node.values():
            without(each)


@schemathesis.hook
def before_load_schema(context, raw_schema):
    without(raw_schema["components"])
    for path in OUTSIDE:
        del raw_schema["paths"][path]
    # Without a path, only the home folder of the test is listed.
    del raw_schema["paths"]["/v1/places"]["get"]["parameters"]
    for path, operations in raw_schema["paths"].items():
        for method, operation in operations.items():
            operation["parameters"] = [p for p in operation.get("parameters", []) if p["name"] not in NEVER]
            for parameter in operation["parameters"]:
                there = {"bucket": ["docs", "work"], "path": ["a/b.txt", "a"]}.get(parameter["name"])
                if there and parameter["in"] == "path" and not (method == "delete" and path in ENDS):
                    parameter["schema"] = {"anyOf": [{"enum": there}, parameter["schema"]]}


@schemathesis.hook
def after_call(context, case, response):
    """Fetch each offered download, as a browser does. The node refuses new ones while too many wait."""
    if case.method.upper() == "POST" and b'"url":"/v1/downloads/' in response.content:
        download = requests.get(urljoin(response.request.url, response.json()["url"]), timeout=20)
        assert download.status_code < 500, download.text
