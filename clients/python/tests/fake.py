"""A license server for tests, on loopback."""

import base64
import json
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from cloudlicenses import _clock

PATIENCE = 60


def until(condition):
    deadline = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < deadline, "the condition did not come true"
        time.sleep(0.005)


def base64url(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class Signer:
    def __init__(self, key_id="k1"):
        self.key = Ed25519PrivateKey.generate()
        self.public = self.key.public_key().public_bytes_raw()
        self.published = {
            "kty": "OKP",
            "crv": "Ed25519",
            "kid": key_id,
            "x": base64url(self.public),
        }

    def sign(self, claims, **more):
        """The key is its own root key."""
        name = self.published["x"]
        root = base64url(self.key.sign(f"cloudlicenses signing key {name}".encode()))
        header = {"alg": "EdDSA", "typ": "JWT", "kid": self.published["kid"]}
        parts = (header | {"pub": name, "root": [root]} | more, claims)
        signed = ".".join(base64url(json.dumps(part).encode()) for part in parts)
        return f"{signed}.{base64url(self.key.sign(signed.encode()))}"


class Server(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.lock = threading.Lock()
        self.open = threading.Event()  # replies are held back while it is clear
        self.open.set()
        self.held = False  # whether one has been
        self.interval = 100
        self.refuse = {}  # operation: (status, code)
        self.keys = []
        self.signer = Signer()
        self.loans = {}  # the claims of borrowed seats
        self.place = None  # with one, checkouts get a ticket
        self.live = set()
        self.grants = {}  # by idempotency key
        self.requests = []  # (path, headers)
        self.operations = []  # (operation, body)

    def server_bind(self):
        self.socket.bind(self.server_address)  # without the look-up of its own name
        self.server_address = self.socket.getsockname()
        self.server_port = self.server_address[1]

    def handle_error(self, request, client_address):
        """Clients hang up on purpose."""

    def seen(self, op):
        return [body for name, body in self.operations if name == op]

    def perform(self, op, body, key):
        self.operations.append((op, body))
        if op in self.refuse:
            status, code = self.refuse[op]
            return status, {"code": code, "retryable": status == 503}
        if op == "jwks.json":
            return 200, {"keys": self.keys}
        if op == "batch":
            each = (self.perform(o["op"], o, o.get("idempotency_key")) for o in body["operations"])
            return 200, {"results": [{"status": status, **reply} for status, reply in each]}
        if op == "ticket-1":
            return 204, {}
        if op == "checkout" and self.place:
            return 202, {
                "ticket_id": "ticket-1",
                "place": self.place,
                "estimated_wait_seconds": 840,
            }
        if op == "checkout":
            grant = self.grant(body, key)
            return 201, grant | self.prove(grant["lease_id"], body, key)
        if body["lease_id"] not in self.live:
            return 410, {"code": "lease_expired"}
        if op == "return":
            self.live.remove(body["lease_id"])
        times = {"expires_at": "2030-01-01T00:09:00Z", "returned_at": "2030-01-01T00:04:00Z"}
        return 200, times | self.prove(body["lease_id"], body, None)

    def prove(self, lease_id, body, key):
        if "borrow_seconds" not in body and "nonce" not in body:
            return {}
        now, fingerprint = int(_clock.wall()), self.requests[-1][1]["X-App-Fingerprint"]
        claims = {"jti": lease_id, "iss": "http://acme.localhost", "prd": "cad", "vnd": "vector"}
        claims.update(sub="alice", cnt=body.get("count", 1), nonce=body.get("nonce"), idk=key)
        claims.update(fpr=fingerprint, iat=now, exp=now + body.get("borrow_seconds", 300))
        if "borrow_seconds" in body:
            claims = self.loans[lease_id] = claims | {"brw": True}
        return {"lease_id": lease_id, "token": self.signer.sign(claims)}

    def grant(self, body, key):
        if key in self.grants:
            grant = {**self.grants[key], "replayed": True}
            if grant["lease_id"] not in self.live:
                grant.update(ended_at="2030-01-01T00:05:00Z", reason="expired")
            return grant
        self.grants[key] = {
            "lease_id": f"lease-{len(self.grants) + 1}",
            "product_id": body["product_id"],
            "user": body["user"],
            "type": "commit",
            "issued_at": "2030-01-01T00:00:00.25Z",
            "expires_at": "2030-01-01T00:05:00.25Z",
            "heartbeat_seconds": self.interval,
        }
        self.live.add(self.grants[key]["lease_id"])
        return self.grants[key]


class Handler(BaseHTTPRequestHandler):
    def answer(self):
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        with self.server.lock:
            self.server.requests.append((self.path, self.headers))
            op = self.path.rpartition("/")[2]
            status, reply = self.server.perform(op, body, self.headers["Idempotency-Key"])
        if not self.server.open.is_set():
            self.server.held = True
            self.server.open.wait(PATIENCE)
        self.send_response(status)
        if reply.get("replayed"):
            self.send_header("Idempotency-Replayed", "true")
        self.end_headers()
        if status != 204:
            self.wfile.write(json.dumps(reply).encode())

    do_GET = do_POST = do_DELETE = answer

    def log_message(self, *args):
        pass
