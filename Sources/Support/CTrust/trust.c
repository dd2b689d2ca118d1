#include "ctrust.h"

#include <CNIOBoringSSL_err.h>
#include <CNIOBoringSSL_mem.h>
#include <CNIOBoringSSL_pem.h>
#include <CNIOBoringSSL_x509.h>
#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { damaged_blocks_max = 1000 };

void *martlet_roots_new(bool any_ends_chain) {
    X509_STORE *store = X509_STORE_new();
    if (store == NULL) abort();
    if (any_ends_chain) X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
    return store;
}

void martlet_roots_free(void *roots) { X509_STORE_free(roots); }

static X509 *parse(const uint8_t *der, size_t size) { return d2i_X509(NULL, &der, (long)size); }

/// Frees `input`, which may be NULL.
static size_t add_all(X509_STORE *store, BIO *input) {
    size_t added = 0;
    for (int damaged = 0; input != NULL && damaged < damaged_blocks_max;) {
        char *kind, *header;
        uint8_t *der;
        long size;
        if (!PEM_read_bio(input, &kind, &header, &der, &size)) {
            if (ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE) break;
            damaged++;
            continue;
        }
        X509 *certificate = strcmp(kind, PEM_STRING_X509) == 0 ? parse(der, (size_t)size) : NULL;
        if (certificate != NULL && X509_STORE_add_cert(store, certificate)) added++;
        X509_free(certificate);
        OPENSSL_free(kind);
        OPENSSL_free(header);
        OPENSSL_free(der);
    }
    BIO_free(input);
    ERR_clear_error();
    return added;
}

size_t martlet_roots_add(void *roots, const uint8_t *pem, size_t size) {
    return add_all(roots, BIO_new_mem_buf(pem, (ossl_ssize_t)size));
}

size_t martlet_roots_add_file(void *roots, const char *path) {
    return add_all(roots, BIO_new_file(path, "re"));
}

void martlet_roots_add_folder(void *roots, const char *path) {
    DIR *folder = opendir(path);
    if (folder == NULL) return;
    for (struct dirent *entry; (entry = readdir(folder)) != NULL;) {
        char file[PATH_MAX];
        if (snprintf(file, sizeof file, "%s/%s", path, entry->d_name) >= PATH_MAX) continue;
        martlet_roots_add_file(roots, file);
    }
    closedir(folder);
}

bool martlet_roots_are_authorities(void *roots) {
    STACK_OF(X509_OBJECT) *all = X509_STORE_get0_objects(roots);
    for (size_t index = 0; index < sk_X509_OBJECT_num(all); index++) {
        if (!X509_check_ca(X509_OBJECT_get0_X509(sk_X509_OBJECT_value(all, index)))) return false;
    }
    return true;
}

/// BoringSSL lets any trusted certificate issue others, also one that is only a peer's own.
static int check_issuers(STACK_OF(X509) *chain) {
    for (size_t index = 1; index < sk_X509_num(chain); index++) {
        X509 *issuer = sk_X509_value(chain, index);
        if (!X509_check_ca(issuer)) return X509_V_ERR_INVALID_CA;
        long below_max = X509_get_pathlen(issuer);
        if (below_max >= 0 && (long)index - 1 > below_max) return X509_V_ERR_PATH_LENGTH_EXCEEDED;
    }
    return X509_V_OK;
}

static int verify(X509_STORE *store, X509 *leaf, STACK_OF(X509) *others, bool is_client) {
    int result = X509_V_ERR_UNSPECIFIED;
    X509_STORE_CTX *context = X509_STORE_CTX_new();
    if (context != NULL && X509_STORE_CTX_init(context, store, leaf, others) &&
        X509_STORE_CTX_set_default(context, is_client ? "ssl_client" : "ssl_server")) {
        if (X509_verify_cert(context) == 1) {
            result = check_issuers(X509_STORE_CTX_get0_chain(context));
        } else if (X509_STORE_CTX_get_error(context) != X509_V_OK) {
            result = X509_STORE_CTX_get_error(context);
        }
    }
    X509_STORE_CTX_free(context);
    return result;
}

const char *martlet_roots_verify(void *roots, const uint8_t *chain, const size_t *sizes,
                                 size_t count, bool is_client) {
    STACK_OF(X509) *shown = sk_X509_new_null();
    if (shown == NULL) abort();
    for (size_t index = 0; index < count; chain += sizes[index++]) {
        X509 *certificate = parse(chain, sizes[index]);
        if (certificate == NULL) break;
        if (!sk_X509_push(shown, certificate)) abort();
    }
    int result = X509_V_ERR_UNSPECIFIED;
    if (count > 0 && sk_X509_num(shown) == count) {
        // Alone first: a trusted leaf does not depend on what the peer sends with it.
        result = verify(roots, sk_X509_value(shown, 0), NULL, is_client);
        if (result != X509_V_OK && count > 1) {
            result = verify(roots, sk_X509_value(shown, 0), shown, is_client);
        }
    }
    sk_X509_pop_free(shown, X509_free);
    ERR_clear_error();
    return result == X509_V_OK ? NULL : X509_verify_cert_error_string(result);
}

bool martlet_certificate_names(const uint8_t *der, size_t size, const char *name, bool is_address) {
    X509 *certificate = parse(der, size);
    // To BoringSSL, a leading dot asks for any subdomain.
    bool matches = certificate != NULL && name[0] != '.' &&
                   (is_address ? X509_check_ip_asc(certificate, name, 0)
                               : X509_check_host(certificate, name, strlen(name), 0, NULL)) == 1;
    X509_free(certificate);
    ERR_clear_error();
    return matches;
}

char *martlet_certificate_party(const uint8_t *der, size_t size, bool is_issuer) {
    X509 *certificate = parse(der, size);
    BIO *output = BIO_new(BIO_s_mem());
    char *text = NULL;
    if (certificate != NULL && output != NULL) {
        X509_NAME *name =
            is_issuer ? X509_get_issuer_name(certificate) : X509_get_subject_name(certificate);
        const uint8_t *bytes;
        size_t count;
        if (X509_NAME_print_ex(output, name, 0, XN_FLAG_RFC2253) > 0 &&
            BIO_mem_contents(output, &bytes, &count)) {
            text = strndup((const char *)bytes, count);
        }
    }
    BIO_free(output);
    X509_free(certificate);
    ERR_clear_error();
    return text;
}
