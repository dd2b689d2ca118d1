"""Small objects whose fields multiply in the network process. Each shape takes a random source, a
name and a scale from 1 to 100, and spreads the product over its fields at random."""

import math

from gateway_objects import gateway, listener, make, prefix, route, to
from ingress_objects import ingress


def factors(random, product, *limits):
    """Numbers within these limits, which multiply to about the product."""
    numbers = [1] * len(limits)
    while math.prod(numbers) < min(product, math.prod(limits)):
        index = random.randrange(len(limits))
        numbers[index] = min(limits[index], math.ceil(numbers[index] * random.uniform(1, 1.5)))
    return numbers


def backend(name, ports, endpoints, addresses=1, **spec):
    listed = [{"name": f"p{n}", "port": 1000 + n} for n in range(ports)]
    return [
        {"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4",
         "metadata": {"name": name, "labels": {"kubernetes.io/service-name": name}},
         "ports": listed,
         "endpoints": [{"addresses": [f"198.18.{a}.{e + 1}" for a in range(addresses)]}
                       for e in range(endpoints)]},
        {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
         "spec": {"ports": listed, **spec}}]


def with_paths(name, texts, **annotations):
    made = ingress(name, name)
    made["metadata"]["annotations"] = {
        "nginx.ingress.kubernetes.io/" + key.replace("_", "-"): value
        for key, value in annotations.items()}
    made["spec"]["rules"][0]["http"]["paths"] = [
        {"path": text, "pathType": "ImplementationSpecific",
         "backend": {"service": {"name": name, "port": {"number": 1000 + n}}}}
        for n, text in enumerate(texts)]
    return made


def dns_records(random, name, scale):
    return backend(name, *factors(random, 1000 * scale, 100, 40, 40), clusterIP="None")


def service_rules(random, name, scale):
    ports, targets = factors(random, 300 * scale, 100, 250)
    external = random.randrange(targets)
    return backend(name, ports, targets - external,
                   externalIPs=[f"198.19.0.{n + 1}" for n in range(external)])


def ingress_endpoints(random, name, scale):
    ports, endpoints = factors(random, 250 * scale, 100, 250)
    return [*backend(name, ports, endpoints, clusterIP="None"),
            with_paths(name, [f"/{n}" for n in range(ports)], affinity="cookie")]


def ingress_patterns(random, name, scale):
    texts = [f"/[ab]*a[ab]{{{random.randrange(100)}}}{n}" for n in range(3 * scale)]
    return [with_paths(name, texts, use_regex="true")]


def ingress_certificates(random, name, scale):
    hosts, entries = factors(random, 120 * scale, 200, 200)
    return [ingress(name, name, rules=[{"host": f"h{n}.{name}.test"} for n in range(hosts)],
                    tls=[{"secretName": "pair"}] * entries)]


def route_tables(random, name, scale):
    listeners, hosts, rules, matches = factors(random, 500 * scale, 32, 16, 16, 8)
    return [
        gateway(name, *[listener(f"l{n}", 20_000 + n, hostname=f"*.{name}.test")
                        for n in range(listeners)]),
        route(name, *[{"matches": [prefix(f"/{r}/{m}") for m in range(matches)]}
                      for r in range(rules)],
              parent=name, hostnames=[f"h{n}.{name}.test" for n in range(hosts)])]


def authorities(count):
    return [{"group": "", "kind": "ConfigMap", "name": "bundle"}] * count


def client_authorities(random, name, scale):
    listeners, bundles = factors(random, 5 * scale, 64, 8)
    check = {"validation": {"caCertificateRefs": authorities(bundles)}}
    return [gateway(name, *[listener(f"l{n}", 21_000, "HTTPS", "pair", hostname=f"h{n}.{name}.test")
                            for n in range(listeners)], tls={"frontend": {"default": check}})]


def backend_authorities(random, name, scale):
    ports, bundles = factors(random, 8 * scale, 100, 8)
    return [
        *backend(name, ports, 1),
        gateway(name, listener("l", 20_000, hostname=name + ".test")),
        make("BackendTLSPolicy", name, targetRefs=[{"group": "", "kind": "Service", "name": name}],
             validation={"hostname": "inner.test", "caCertificateRefs": authorities(bundles)}),
        route(name, {"backendRefs": [to(name, port=1000 + n) for n in range(ports)]}, parent=name)]


SHAPES = [dns_records, service_rules, ingress_endpoints, ingress_patterns, ingress_certificates,
          route_tables, client_authorities, backend_authorities]
