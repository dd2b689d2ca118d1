"""An operator that keeps a ConfigMap for each Greeting.

    pip install kopf kubernetes
    kopf run --standalone --all-namespaces examples/operator/greeter.py
"""

from typing import Any

import kopf
from kubernetes import config, dynamic


@kopf.on.create("greetings.example.com")
@kopf.on.update("greetings.example.com")
def publish(body: kopf.Body, patch: kopf.Patch, **_: Any) -> None:
    message = f"{body.spec['salutation']}, {body.spec['recipient']}!"
    manifest = {"apiVersion": "v1", "kind": "ConfigMap", "data": {"message": message}}
    # The ConfigMap gets the Greeting's name and namespace, and is deleted with it.
    kopf.adopt(manifest, strict=True)
    with config.new_client_from_config() as connection:
        resources = dynamic.DynamicClient(connection).resources
        resources.get(api_version="v1", kind="ConfigMap").server_side_apply(
            body=manifest, field_manager="greeter", force_conflicts=True)
    patch.status["message"] = message
