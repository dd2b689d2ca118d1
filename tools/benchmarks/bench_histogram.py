"""Quantiles of what a replica's /metrics counts in buckets, between two looks at them."""

import math
import ssl
import urllib.request

from prometheus import Metrics


def metrics_text(pki: str, endpoint: str) -> str:
    tls = ssl.create_default_context(cafile=pki + "/ca.crt")
    tls.load_cert_chain(pki + "/client.crt", pki + "/client.key")
    with urllib.request.urlopen(endpoint + "/metrics", context=tls, timeout=20) as answer:
        return answer.read().decode()


def scrape(cluster, number):
    return Metrics(metrics_text(cluster.directory + "/pki", cluster.endpoint(number)))


def buckets(metrics, name):
    """Rising bounds in seconds, each with the observations up to it."""
    return sorted((float(dict(labels)["le"]), count)
                  for (sample, labels), count in metrics.samples.items()
                  if sample == name + "_bucket")


def between(before, after, name):
    """The buckets of what was observed between two looks."""
    return [(bound, count - earlier) for (bound, count), (_, earlier)
            in zip(buckets(after, name), buckets(before, name))]


def percentile(counted, percent):
    """As if the observations of a bucket were spread evenly; the last bound for those behind it."""
    rank = counted[-1][1] * percent / 100
    if not rank:
        raise RuntimeError("nothing was observed")
    low, below = 0, 0
    for bound, count in counted:
        if count >= rank:
            break
        low, below = bound, count
    return low if math.isinf(bound) else low + (bound - low) * (rank - below) / (count - below)
