"""What a build promises to programs that are written against it, as lines of text.

Run under tools/isolated, this file prints them. Each release keeps its lines in Tests/Releases.
"""

import contextlib
import http.client
import json
import pathlib
import re
import ssl
import subprocess
import tempfile

from cluster import BINARIES, DUMP, MARTLET, ROOT, Cluster, run, wait_for
from hosts import Lan

# Routes that no discovery document lists.
API_PATHS = [
    *(f"/martlet/v1/{name}" for name in
      "apply changes deleted diff export history move parse plan restore revision rewind undo why"
      .split()),
    *(f"/dashboard/{name}" for name in
      ("", "api/cluster", "api/session", "api/provider", "api/store")),
    "/.well-known/openid-configuration", "/openid/v1/jwks", "/openapi/v2", "/openapi/v3",
    "/healthz", "/livez", "/readyz", "/metrics", "/metrics/slis", "/version",
]
STORE_PATHS = ["/health", "/livez", "/readyz", "/metrics", "/version", "/v3/kv/range"]
# What docs/reference/libraries.md supports, by the start of a declaration's path.
SUPPORTED = {
    "MartletStore": r"",
    "MartletTesting": r"TestCluster\b",
    "MartletPlugin":
        r"(Plugin\.run|Reconciler|Change|DirtyKeys|ReconcileContext|ClusterView|EventRecord|Object"
        r"|ObjectReference|OwnerReference|JSON|WallTime|\w+V\d"
        r"|Plan\.(create|update|delete|require|record|requeue|fail))\b",
}


def stated_default(argument):
    """A default that the parser does not know, because the help gives it in words."""
    found = re.search(r"(?:\(default: |[Bb]y default |Defaults to )(.+?)(?:[:;.]( |$)|\)|$)",
                      argument.get("abstract", ""))
    return found and found[1]


def commands(with_hidden=False):
    """What the help shows. A later build may hide it, as long as it still takes it."""
    def describe(command, words):
        name = " ".join([*words, command["commandName"]])
        yield f"command {name}"
        for argument in command.get("arguments", []):
            if not (argument["shouldDisplay"] or with_hidden):
                continue
            labels = [("--" if one["kind"] == "long" else "-") + one["name"]
                      for one in argument.get("names", [])]
            if not argument["isOptional"]:
                yield f"required {name} {labels[0] if labels else 'OPERAND'}"
            for label in labels or ["OPERAND"]:
                yield f"{argument['kind']} {name} {label}"
                if default := argument.get("defaultValue") or stated_default(argument):
                    yield f"default {name} {label} {default}"
                if argument["kind"] != "flag":
                    yield from (f"value {name} {label} {v}" for v in argument.get("allValues", []))
        for child in command.get("subcommands", []):
            if child["shouldDisplay"] and child["commandName"] != "help":
                yield from describe(child, [name])

    return {line for program in (MARTLET, DUMP) for line in describe(
        json.loads(run([program, "--experimental-dump-help"]).out)["command"], [])}


def routes(cluster):
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    pki = pathlib.Path(cluster.directory, "pki")
    context.load_cert_chain(pki / "client.crt", pki / "client.key")

    def in_store(path):
        with contextlib.closing(http.client.HTTPSConnection(
                "127.0.0.1", cluster.store_port, context=context, timeout=30)) as connection:
            connection.request("GET", path)
            return connection.getresponse().status != 404

    def in_api(path):
        return "NotFound" not in cluster.kubectl("get", "--raw", path, check=False).err

    def read(path):
        return json.loads(cluster.kubectl("get", "--raw", path).out)

    # A server that answered every path would keep every promise.
    assert not in_store("/absent") and not any(map(in_api, ["/absent", "/martlet/v1/absent"]))
    versions = [f"/apis/{version['groupVersion']}" for group in read("/apis")["groups"]
                for version in group["versions"]]
    return {
        *(f"route store {path}" for path in STORE_PATHS if in_store(path)),
        *(f"route api {path}" for path in API_PATHS if in_api(path)),
        *(f"route api {version}/{resource['name']} {verb}" for version in ["/api/v1", *versions]
          for resource in read(version)["resources"] for verb in resource["verbs"]),
    }


def listeners(kind, machine, expected):
    """Waits for the expected ones. A port that the kernel chose is written as 0."""
    low, high = map(int, machine.run("sysctl", "-n", "net.ipv4.ip_local_port_range").out.split())

    def listening():
        for row in map(str.split, machine.run("ss", "-Hltun").out.splitlines()):
            address, port = row[4].rsplit(":", 1)
            is_chosen = low <= int(port) <= high
            # A resolver's own sockets come and go.
            if row[0] == "tcp" or not is_chosen:
                yield f"listens {kind} {row[0]} {address}:{0 if is_chosen else port}"

    # The network process opens these last.
    wait_for(f"DNS and the ingress of {kind}", lambda: all(
        any(re.search(pattern, line) for line in listening())
        for pattern in (":53$", ":(80)?80$", ":8?443$", ":10256$")))
    wanted = {line for line in expected if line.startswith(f"listens {kind} ")}
    with contextlib.suppress(AssertionError):
        wait_for("the other ports", lambda: wanted <= set(listening()))
    return set(listening())


def running(expected=()):
    """The routes of a cluster, and the listeners of each kind of host with default flags."""
    with contextlib.closing(Cluster(replicas=1, nodes=0)) as cluster:
        cluster.up()
        found = routes(cluster)
    with contextlib.closing(Lan()) as lan:
        local, server, agent = (lan.add(name) for name in ("local", "server", "agent"))
        local.start("up", "--data-dir=cluster", "--runtime=process").ready()
        found |= listeners("up", local, expected)
        local.stop()
        server.start("server", "--cluster-init").ready()
        agent.join("agent", server).ready()
        return found | listeners("server", server, expected) | listeners("agent", agent, expected)


def exported(module):
    """The module, and those that importing it also imports."""
    found = {module}
    for source in ROOT.glob(f"Sources/**/{module}/**/*.swift"):
        for name in re.findall(r"@_exported public import (\w+)", source.read_text()):
            found |= exported(name)
    return found


def symbols(module):
    """The path and the text of each public declaration in a built module."""
    flags = ["-I", BINARIES / "Modules"]
    # The folders of modules that no longer exist stay behind.
    planned = json.loads((BINARIES / "description.json").read_text())["targetDependencyMap"]
    for pattern in (*(BINARIES.glob(f"{name}.build/module.modulemap") for name in planned),
                    ROOT.glob("Sources/Support/*/**/module.modulemap"),
                    BINARIES.resolve().parents[1].glob("checkouts/*/Sources/**/module.modulemap")):
        for path in pattern:
            flags += ["-Xcc", f"-fmodule-map-file={path}"]
    target = json.loads(run(["swift", "-print-target-info"]).out)["target"]["triple"]
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(
            ["swift", "symbolgraph-extract", "-module-name", module, "-target", target, *flags,
             "-module-cache-path", BINARIES / "ModuleCache", "-skip-synthesized-members",
             "-output-dir", folder], check=True, stdout=subprocess.DEVNULL)
        for graph in pathlib.Path(folder).iterdir():
            for symbol in json.loads(graph.read_text())["symbols"]:
                text = "".join(piece["spelling"] for piece in symbol["declarationFragments"])
                yield ".".join(symbol["pathComponents"]), " ".join(text.split())


def declarations():
    modules = {library: exported(library) for library in SUPPORTED}
    declared = {module: list(symbols(module)) for module in set().union(*modules.values())}
    return {f"declares {library} {path}: {text}" for library, pattern in SUPPORTED.items()
            for module in modules[library] for path, text in declared[module]
            if re.match(pattern, path) or library == "MartletPlugin"
            and re.fullmatch(r"static let \w+: ResourceKind", text)}


def broken(recorded, present, kinds):
    """The lines of these kinds that are gone, and each new port or required argument."""
    def is_demand(line):
        if line.startswith("required "):
            return f"command {line.split(' ', 1)[1].rsplit(' ', 1)[0]}" in recorded
        return line.startswith("listens ")

    return sorted([f"gone: {line}" for line in recorded - present if line.split()[0] in kinds]
                  + [f"new: {line}" for line in present - recorded if is_demand(line)])


if __name__ == "__main__":
    print(*sorted(commands() | running() | declarations()), sep="\n")
