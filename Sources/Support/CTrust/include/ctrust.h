#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/// A set of trusted certificates, of which any may end a chain, or else only a self-signed one.
/// NIOSSL has no setting for that, so these calls go to its BoringSSL. Once it is filled, a set may
/// be used from any thread.
void *martlet_roots_new(bool any_ends_chain);
void martlet_roots_free(void *roots);

/// Adds the certificates in PEM text and skips everything else. Returns their number.
size_t martlet_roots_add(void *roots, const uint8_t *pem, size_t size);

/// The same for one file, or for each file in a folder. What cannot be read adds nothing.
size_t martlet_roots_add_file(void *roots, const char *path);
void martlet_roots_add_folder(void *roots, const char *path);

/// Whether every certificate of the set is a CA's. Call it before other threads use the set.
bool martlet_roots_are_authorities(void *roots);

/// Checks a peer's chain: `count` DER certificates, one after another, the peer's own first.
/// Returns NULL if it is trusted, or else the reason as static text.
const char *martlet_roots_verify(void *roots, const uint8_t *chain, const size_t *sizes,
                                 size_t count, bool is_client);

/// Whether a DER certificate is for this DNS name or IP address.
bool martlet_certificate_names(const uint8_t *der, size_t size, const char *name, bool is_address);

/// The subject or issuer of a DER certificate in the form of RFC 2253, which the caller frees.
/// NULL if it is empty or cannot be read.
char *martlet_certificate_party(const uint8_t *der, size_t size, bool is_issuer);
