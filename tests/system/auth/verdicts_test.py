"""Daybook and PyJWT agree on valid and mutated tokens. AUTH_SEED repeats the mutations, with new keys."""

import json
import os
import random
import time

import jwt
from cryptography.hazmat.primitives.asymmetric import ec, ed448, ed25519, padding, rsa

from stack.tokens import base64url, signing_input
from tests.data_fault import data_fault
from tests.system.auth.case import AuthCase, send

RSA_ALGORITHMS = [family + bits for family in ("RS", "PS") for bits in ("256", "384", "512")]
ROUNDS = 3


def signing_keys():
    shared = rsa.generate_private_key(65537, 2048)
    curves = {"ES256": ec.SECP256R1(), "ES384": ec.SECP384R1(), "ES512": ec.SECP521R1()}
    return [*((algorithm, shared) for algorithm in RSA_ALGORITHMS),
            *((algorithm, ec.generate_private_key(curve)) for algorithm, curve in curves.items()),
            ("EdDSA", ed25519.Ed25519PrivateKey.generate()), ("EdDSA", ed448.Ed448PrivateKey.generate())]


def damaged(token, rng):
    """Yields the token with one part changed after it was signed."""
    parts = token.split(".")
    for index, part in enumerate(parts):
        raw = jwt.utils.base64url_decode(part)
        at, half = rng.randrange(len(raw)), len(raw) // 2
        flipped = raw[:at] + bytes([raw[at] ^ 1 << rng.randrange(8)]) + raw[at + 1:]
        padded = b"\0" + raw[:half] + b"\0" + raw[half:]  # the same two numbers of ECDSA
        for changed in (flipped, raw[:at], raw + b" ", b"\0" + raw, padded, bytes(len(raw)), b""):
            yield ".".join([*parts[:index], base64url(changed), *parts[index + 1:]])
    yield from (token + ".AAAA", token.rpartition(".")[0])


class VerdictsTest(AuthCase):
    def candidates(self, key_id, algorithm, key, rng):
        def signed(claims, by=algorithm, **header):
            text = signing_input({"alg": by, "kid": key_id} | header, claims)
            return f"{text}.{base64url(jwt.get_algorithm_by_name(by).sign(text.encode(), key))}"

        claims, seconds = self.claims(jti=rng.randbytes(rng.randrange(40)).hex()), rng.randrange(900, 10**6)
        valid = jwt.encode(claims, key, algorithm, {"kid": key_id})
        self.assertTrue(self.library_accepts(valid))
        yield valid
        yield from damaged(valid, rng)
        times = [time.time() - seconds, time.time() + seconds, None, "soon"]
        for name, values in {"exp": times, "nbf": times, "aud": ["school", "School", [], {"school": {}}, None],
                             "iss": [self.issuer.url + "/", self.issuer.url[:-1], None], "sub": ["é", None]}.items():
            yield signed(self.claims(**{name: rng.choice(values)}))
        yield signed(claims, alg=rng.choice(["none", "HS256", "PS256", "ES256", "EdDSA", algorithm.lower()]))
        yield signed(claims, kid=rng.choice(self.issuer.keys)["kid"])
        if algorithm in RSA_ALGORITHMS:
            yield signed(claims, by=rng.choice(RSA_ALGORITHMS))
            text, digest = valid.rpartition(".")[0], jwt.get_algorithm_by_name(algorithm).hash_alg()
            salted = padding.PSS(padding.MGF1(digest), rng.choice([0, 20, 100]))
            yield f"{text}.{base64url(key.sign(text.encode(), salted, digest))}"

    def library_accepts(self, token):
        try:
            key = self.library_keys[jwt.get_unverified_header(token)["kid"]]
            jwt.decode(token, key.key, [key.algorithm_name], audience="school", issuer=self.issuer.url,
                       options={"require": ["exp", "sub"]})
        except (jwt.InvalidTokenError, KeyError):
            return False
        return True

    def test_verdicts_equal_those_of_an_independent_library(self):
        seed = int(os.environ.get("AUTH_SEED", random.randrange(2**32)))
        print(f"AUTH_SEED={seed}", flush=True)
        rng, keys = random.Random(seed), list(enumerate(signing_keys()))
        self.issuer.keys = [json.loads(jwt.get_algorithm_by_name(algorithm).to_jwk(key.public_key()))
                            | {"kid": str(number), "alg": algorithm} for number, (algorithm, key) in keys]
        self.library_keys = jwt.PyJWKSet(self.issuer.keys)
        service = self.start()
        for number, (algorithm, key) in keys * ROUNDS:
            for token in self.candidates(str(number), algorithm, key, rng):
                response = send(service, token, "GET /enrolments")
                self.assertIn(response.status, (200, 401, 503), response)  # 503: its key might be new
                self.assertEqual(response.status == 200, self.library_accepts(token),
                                 data_fault(f"{token} with {self.issuer.keys[number]} gets {response}"))
