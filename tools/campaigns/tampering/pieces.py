"""Lists what Martlet keeps in a host's kernel, each piece with the commands that damage it."""

import json
import re
import shlex
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from hosts import Machine

SETTINGS = ("/proc/sys/net/ipv4/ip_forward", "/proc/sys/net/bridge/bridge-nf-call-iptables")
LISTINGS = ("nft -j -s list ruleset", "iptables-save", "ip -j -d address", "ip -j route",
            "ip -j neighbour show nud permanent", "bridge -j fdb", f"grep . {' '.join(SETTINGS)}")
# The pods' bridge, the host's own interface and the tunnel.
LINK = re.compile(r"mt[hv]?[0-9a-f]{8}")
# Nobody has these.
STRAY_ADDRESS, STRAY_MAC = "192.0.2.99", "02:00:00:00:99:99"


@dataclass(frozen=True, order=True)
class Piece:
    kind: str
    # Equal for the same piece before and after a repair.
    content: str
    damages: list[str] = field(compare=False)


def read(host: Machine) -> set[Piece]:
    nft, iptables, links, routes, neighbours, entries, settings = host.run(
        "sh", "-ec", "; echo @@; ".join(LISTINGS)).out.split("@@\n")
    return {*of_nftables(json.loads(nft)["nftables"]), *of_iptables(iptables),
            *of_links(json.loads(links)),
            *of_paths(json.loads(routes), json.loads(neighbours), json.loads(entries)),
            *(Piece("setting", line, [f"echo 0 >{line.partition(':')[0]}"])
              for line in settings.splitlines())}


def of_nftables(items: list[dict[str, Any]]) -> Iterator[Piece]:
    for kind, item in (pair for entry in items for pair in entry.items()):
        name = item.get("table", item.get("name", ""))
        # Only its owner can change a held table.
        if not name.startswith("martlet") or "-held-" in name:
            continue
        table = f"{item['family']} {name}"
        handle, elements = item.pop("handle"), item.pop("elem", [])
        content = json.dumps(item)
        if kind == "table":
            yield Piece(kind, content, [f"nft delete table {table}", f"nft flush table {table}",
                                        f"nft 'add table {table} {{ flags dormant; }}'"])
        elif kind == "chain":
            chain = f"{table} {item['name']}"
            closing = [f"nft 'add chain {chain} {{ policy drop; }}'"] * ("hook" in item)
            yield Piece(kind, content, [
                f"nft flush chain {chain}", f"nft insert rule {chain} counter accept",
                f"nft insert rule {chain} counter drop", *closing])
        elif kind == "rule":
            rule = f"rule {table} {item['chain']} handle {handle}"
            yield Piece(kind, content, [f"nft delete {rule}", f"nft replace {rule} counter accept"])
        for element in elements:
            place = {key: item[key] for key in ("family", "table", "name")}
            deletion = {"nftables": [{"delete": {"element": {
                **place, "elem": [element[0] if kind == "map" else element]}}}]}
            widening = [f"nft add element {table} {item['name']} '{{ {STRAY_ADDRESS} }}'"]
            yield Piece("element", f"{table} {item['name']} {element}", [
                f"nft flush {kind} {table} {item['name']}",
                f"nft -j {shlex.quote(json.dumps(deletion))}",
                *widening * (kind == "set" and item["type"] == "ipv4_addr")])


def of_iptables(saved: str) -> Iterator[Piece]:
    for table, lines in re.findall(r"(?ms)^\*(\w+)$(.*?)^COMMIT", saved):
        command = f"iptables -t {table}"
        # As two commands, the deletion of the chains would fail after a repair of the flush.
        wipe = f"printf '%s\\n' '*{table}' -F -X COMMIT | iptables-restore --noflush"
        for chain, rule in re.findall(r"(?m)^-A (\S+) (.*)", lines):
            if "MT0" in chain + rule:
                edits = [f"{command} -I {chain} -j RETURN"] * chain.startswith("MT0")
                yield Piece("iptables rule", f"{table} {chain} {rule}", [
                    f"{command} -D {chain} {rule}", f"{command} -F {chain}", wipe, *edits])


def of_links(links: list[dict[str, Any]]) -> Iterator[Piece]:
    for link in links:
        name, details = link["ifname"], link.get("linkinfo", {})
        change, content = f"ip link set {name}", f"{name} up={'UP' in link['flags']}"
        if LINK.fullmatch(link.get("master", "")):
            content += f" hairpin={details['info_slave_data']['hairpin']}"
            yield Piece("pod's port", content, [
                f"{change} down", f"{change} nomaster", f"{change} type bridge_slave hairpin off"])
        elif LINK.fullmatch(name):
            damages = [f"{change} down", f"ip link delete {name}"]
            if details["info_kind"] == "vxlan":
                content += f" {link['mtu']} {link['address']}"
                damages += [f"{change} mtu 1300", f"{change} address {STRAY_MAC}"]
            yield Piece("link", content, damages)
            for address in link["addr_info"]:
                if address["family"] == "inet":
                    text = f"{address['local']}/{address['prefixlen']} dev {name}"
                    yield Piece("address", text,
                                [f"ip address delete {text}", f"ip address flush dev {name}"])


def of_paths(routes: list[dict[str, Any]], neighbours: list[dict[str, Any]],
             entries: list[dict[str, Any]]) -> Iterator[Piece]:
    for route in routes:
        if LINK.fullmatch(route.get("dev", "")):
            target = f"{route['dst']} metric {route.get('metric', 0)}"
            yield Piece("route", f"{target} {route['dev']} {route.get('gateway')}", [
                f"ip route delete {target}", f"ip route flush dev {route['dev']}",
                f"ip route replace {target} via {STRAY_ADDRESS}"])
    for neighbour in neighbours:
        if LINK.fullmatch(neighbour["dev"]):
            target = f"{neighbour['dst']} dev {neighbour['dev']}"
            yield Piece("neighbour", f"{target} {neighbour['lladdr']}", [
                f"ip neighbour delete {target}",
                f"ip neighbour replace {target} lladdr {STRAY_MAC}"])
    for entry in entries:
        if "dst" in entry:
            target = f"{entry['mac']} dev {entry['ifname']}"
            yield Piece("tunnel entry", f"{target} {entry['dst']}", [
                f"bridge fdb delete {target}", f"bridge fdb replace {target} dst {STRAY_ADDRESS}"])
