"""An OIDC provider, a token webhook and an authorization webhook in one HTTPS server."""

import base64
import hashlib
import http.server
import json
import secrets
import ssl
import subprocess
import threading
import time
import urllib.parse

from certificates import Maker
from cluster import run

CLIENT, SECRET = "kubernetes", "s3cret/+"


def encode(data):
    data = data if isinstance(data, bytes) else json.dumps(data).encode()
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def openssl(*arguments, data=None):
    return subprocess.run(
        ["openssl", *arguments], input=data, capture_output=True, check=True
    ).stdout


class Key:
    """Signs with openssl, as RS256, PS384 or ES256."""

    def __init__(self, maker, algorithm, path=None):
        """With `path`, the key is the one in that file."""
        self.algorithm, self.id = algorithm, secrets.token_hex(4)
        self.path = path or maker.path(self.id)
        kind = ["EC", "-pkeyopt", "ec_paramgen_curve:P-256"] if algorithm == "ES256" else ["RSA"]
        if not path:
            run(["openssl", "genpkey", "-out", self.path, "-algorithm", *kind])
        if algorithm == "ES256":
            point = openssl("pkey", "-in", self.path, "-pubout", "-outform", "DER")[-64:]
            self.public = {
                "kty": "EC",
                "crv": "P-256",
                "x": encode(point[:32]),
                "y": encode(point[32:]),
            }
        else:
            modulus = openssl("rsa", "-in", self.path, "-modulus", "-noout").decode()[8:]
            self.public = {"kty": "RSA", "n": encode(bytes.fromhex(modulus)), "e": "AQAB"}
        self.public["kid"] = self.id

    def sign(self, claims, header=None):
        content = (header or encode({"alg": self.algorithm, "kid": self.id})) + "." + encode(claims)
        padding = ["-sigopt", "rsa_padding_mode:pss", "-sigopt", "rsa_pss_saltlen:digest"]
        raw = openssl(
            "dgst",
            "-sha" + self.algorithm[2:],
            "-sign",
            self.path,
            *(padding if self.algorithm[0] == "P" else []),
            data=content.encode(),
        )
        if self.algorithm == "ES256":
            numbers = raw[4 : 4 + raw[3]], raw[6 + raw[3] :]
            raw = b"".join(int.from_bytes(one).to_bytes(32) for one in numbers)
        return content + "." + encode(raw)


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.server.is_down:
            return self.answer(503, {})
        if url.path == "/authorize":
            query = dict(urllib.parse.parse_qsl(url.query))
            code = secrets.token_hex(8)
            self.server.codes[code] = query
            back = f"{query['redirect_uri']}?code={code}&state={query['state']}"
            return self.answer(302, {}, Location=back)
        if url.path == "/token":
            return self.token(dict(urllib.parse.parse_qsl(body.decode())))
        if url.path in ("/authenticate", "/permit"):
            if self.headers["Authorization"] != "Bearer of-the-server":
                return self.answer(401, {})
            review = json.loads(body)
            self.server.reviews.append(review)
            return self.answer(200, {**review, "status": self.server.review(review["spec"])})
        issuer = self.server.url
        return self.answer(
            200,
            {"keys": [key.public for key in self.server.keys]}
            if url.path == "/keys"
            else {
                "issuer": issuer,
                "jwks_uri": issuer + "/keys",
                "authorization_endpoint": issuer + "/authorize",
                "token_endpoint": issuer + "/token",
            },
        )

    do_POST = do_GET

    def token(self, form):
        pair = f"{CLIENT}:{urllib.parse.quote(SECRET, safe='')}"
        if self.headers["Authorization"] != "Basic " + base64.b64encode(pair.encode()).decode():
            return self.answer(401, {"error": "invalid_client"})
        if form.get("refresh_token") == "again":
            return self.answer(200, {"id_token": self.server.token(jti="renewed")})
        asked = self.server.codes.pop(form["code"], {})
        challenge = encode(hashlib.sha256(form["code_verifier"].encode()).digest())
        if (asked.get("code_challenge"), asked.get("redirect_uri")) != (
            challenge,
            form["redirect_uri"],
        ):
            return self.answer(400, {"error": "invalid_grant"})
        return self.answer(
            200,
            {
                "refresh_token": "again",
                "id_token": self.server.token(nonce=asked["nonce"], exp=int(time.time()) + 20),
            },
        )

    def answer(self, status, body, **headers):
        data = json.dumps(body).encode()
        self.send_response(status)
        for name, value in {"Content-Length": len(data), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(data)

    def log_message(self, *_):
        pass


class Provider(http.server.ThreadingHTTPServer):
    def __init__(self, folder):
        super().__init__(("127.0.0.1", 0), Handler)
        self.maker = Maker(folder)
        self.authority = self.maker.authority("provider-ca")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*self.maker.issue("provider", self.authority))
        self.socket = context.wrap_socket(
            self.socket, server_side=True, do_handshake_on_connect=False
        )
        self.url = f"https://127.0.0.1:{self.server_address[1]}"
        self.keys = [Key(self.maker, name) for name in ("RS256", "ES256", "PS384")]
        self.codes, self.reviews, self.is_down = {}, [], False
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()

    def handle_error(self, *_):
        """Browsers drop connections to a server that they do not trust."""

    def close(self):
        self.shutdown()
        self.server_close()

    def claims(self, **changes):
        claims = {
            "iss": self.url,
            "aud": CLIENT,
            "sub": "1234",
            "email": "ann@example.com",
            "email_verified": True,
            "groups": ["dev"],
            "hd": "example.com",
            "exp": int(time.time()) + 600,
            **changes,
        }
        return {name: value for name, value in claims.items() if value is not None}

    def token(self, key=None, **changes):
        return (key or self.keys[0]).sign(self.claims(**changes))

    def kubeconfig(self, path):
        """A file with which a server calls this path."""
        return self.maker.write(
            path + ".yaml",
            json.dumps(
                {
                    "current-context": "c",
                    "contexts": [{"name": "c", "context": {"cluster": "s", "user": "u"}}],
                    "clusters": [
                        {
                            "name": "s",
                            "cluster": {
                                "server": f"{self.url}/{path}",
                                "certificate-authority": "provider-ca.crt",
                            },
                        }
                    ],
                    "users": [{"name": "u", "user": {"token": "of-the-server"}}],
                }
            ),
        )

    @staticmethod
    def review(spec):
        if "token" in spec:
            return {
                "authenticated": spec["token"] == "opaque",
                "user": {"username": "bob", "groups": ["ops"], "extra": {"site": ["a"]}},
            }
        target = spec.get("resourceAttributes", {})
        if target.get("name") == "forbidden":
            return {"allowed": False, "denied": True, "reason": "not that one"}
        return {"allowed": spec["user"] == "bob" and target.get("resource") == "services"}
