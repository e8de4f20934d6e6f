/* How some devices are by design, as their makers document it; FAULTY_DEVICE says which one is played:
 *
 *   cloud    AWS CloudHSM: writable sessions only, no public keys but private ones, no attributes of later
 *            versions, and for GCM its own initialisation vector, written where zeros are given; no
 *            C_SetPIN (AWS CloudHSM User Guide, PKCS #11 library: mechanisms, attributes, API operations)
 *   tpm      tpm2-pkcs11: RSA of 2048 bits, no AES-GCM, no wrapping, no keys of a session, few attributes
 *   cached   nShield, Google: a running process sees no keys that were made since; those are made when the
 *            file FAULTY_RULES with ".made" is touched
 *   nshield  the same, for the keys that other processes have really made (Entrust, "Client cooperation")
 *   nethsm   a login for each session; no GCM, wrapping or session keys; success for absent attributes and an
 *            empty key value; the id replaces the label; a pair is destroyed as one; CKA_LOCAL is false; no
 *            longest PIN (nethsm-pkcs11 2.2.0: backend/login.rs, backend/key.rs, backend/db/object.rs)
 *   nitrokey Nitrokey HSM: no C_GenerateKey, GCM or Ed25519, and C_WrapKey refuses the wrapping key's type
 *            (OpenSC, pkcs11-object.c)
 *   yubihsm  no GCM or C_SetPIN, no standard AES wrapping, and Ed25519 only by its name (yubihsm-shell:
 *            util_pkcs11.c, yubihsm_pkcs11.c)
 *   luna     Luna 7 in FIPS mode with a PED: GCM takes no vector and appends one of 16 bytes (Thales,
 *            "CKM_AES_GCM" and "Activation"; rust-cryptoki issue 247). The return value is a guess
 *   lunacloud  Luna Cloud HSM: secret keys need CKA_PRIVATE and CKA_SENSITIVE (Thales, "Key Attribute Defaults")
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <time.h>

enum {
  FUNCTION_FAILED = 0x06, ARGUMENTS_BAD = 0x07, TYPE_INVALID = 0x12, VALUE_INVALID = 0x13,
  KEY_TYPE_INCONSISTENT = 0x63, PARAM_INVALID = 0x71, ALREADY_LOGGED_IN = 0x100, NOT_LOGGED_IN = 0x101,
  ATTRIBUTE_SENSITIVE = 0x11, CURVE_NOT_SUPPORTED = 0x140,
  NOT_SUPPORTED = 0x54, MECHANISM_INVALID = 0x70, TEMPLATE_INCONSISTENT = 0xd1,
};
enum { AES_GCM = 0x1087, RSA_KEY_PAIR_GEN = 0, EDWARDS_KEY_PAIR_GEN = 0x1055, TPM_BITS = 2048 };
enum { READ_WRITE = 2, PROTECTED_PATH = 0x100, HANDLES = 65536 };
enum {
  TOKEN = 0x001, PRIVATE = 0x002, VERIFY = 0x10a, MODULUS_BITS = 0x121, COPYABLE = 0x171,
  ALLOWED_MECHANISMS = 0x40000600, LABEL = 0x003, VALUE = 0x011, ID = 0x102, SENSITIVE = 0x103,
  LOCAL = 0x163, EC_PARAMS = 0x180,
};

struct mechanism { word type; void *parameter; word length; };
struct gcm { unsigned char *iv; word iv_length, iv_bits; void *aad; word aad_length, tag_bits; };
struct attribute { word type; void *value; word length; };

static struct timespec started;
/* By handle: sessions with a login, and objects that this process knows. */
static unsigned char logged_in[HANDLES], known_keys[HANDLES];
static unsigned char chosen_iv[16];

static int is(const char *device) {
  const char *played = getenv("FAULTY_DEVICE");
  return played != NULL && strcmp(played, device) == 0;
}

static int flag(const struct attribute *one) { return *(unsigned char *)one->value != 0; }

static struct attribute *attribute_in(word template, word count, word type) {
  for (struct attribute *one = (struct attribute *)template; count > 0; one++, count--)
    if (one->type == type) return one;
  return NULL;
}

static int is_set(word template, word count, word type) {
  const struct attribute *one = attribute_in(template, count, type);
  return one != NULL && flag(one);
}

static word find(word session, struct attribute *by, word *found, word max) {
  word count = 0;
  real.functions[26](session, (word)by, by != NULL, 0, 0, 0);
  real.functions[27](session, (word)found, max, (word)&count, 0, 0);
  real.functions[28](session, 0, 0, 0, 0, 0);
  return count;
}

static word refusal(const struct attribute *template, word count) {
  static const word known[] = {0x000, 0x001, 0x002, 0x003, 0x100, 0x102, 0x103, 0x104, 0x105,
                               0x108, 0x10a, 0x121, 0x122, 0x161, 0x162};
  for (const struct attribute *one = template; one < template + count; one++) {
    if (is("cloud")) {
      if (one->type == PRIVATE && !flag(one)) return VALUE_INVALID;
      if (one->type == COPYABLE || one->type == ALLOWED_MECHANISMS) return TEMPLATE_INCONSISTENT;
    }
    if (is("tpm")) {
      size_t at = 0, all = sizeof known / sizeof *known;
      while (at < all && known[at] != one->type) at++;
      if (at == all) return TYPE_INVALID;
      if ((one->type == TOKEN || one->type == VERIFY) && !flag(one)) return VALUE_INVALID;
      if (one->type == MODULUS_BITS && *(word *)one->value > TPM_BITS) return VALUE_INVALID;
    }
  }
  return 0;
}

static word device_Initialize(word a, word b, word c, word d, word e, word f) {
  clock_gettime(CLOCK_REALTIME, &started);
  if (getenv("FAULTY_PRINTS")) fprintf(stderr, "%s\n", getenv("FAULTY_PRINTS"));
  return faulty_Initialize(a, b, c, d, e, f);
}

static word device_OpenSession(word slot, word flags, word c, word d, word e, word f) {
  if (is("cloud") && (flags & READ_WRITE) == 0) return FUNCTION_FAILED;
  return faulty_OpenSession(slot, flags, c, d, e, f);
}

static word device_GetTokenInfo(word slot, word info, word c, word d, word e, word f) {
  enum { FLAGS = 12, PIN_MAX = 17 };
  word answer = real.functions[6](slot, info, c, d, e, f);
  if (is("luna")) ((word *)info)[FLAGS] |= PROTECTED_PATH;
  if (is("nethsm")) ((word *)info)[PIN_MAX] = 0;
  return answer;
}

static word device_SetPIN(word a, word b, word c, word d, word e, word f) {
  return is("cloud") || is("yubihsm") ? NOT_SUPPORTED : real.functions[11](a, b, c, d, e, f);
}

static word device_Login(word session, word user, word pin, word length, word e, word f) {
  word found[256], answer = faulty_Login(session, user, pin, length, e, f);
  if (getenv("FAULTY_PRINTS")) fprintf(stderr, "%.*s\n", (int)length, (char *)pin);
  if (is("nethsm") && answer == ALREADY_LOGGED_IN) answer = 0;
  logged_in[session % HANDLES] = answer == 0;
  if (is("nshield"))
    for (word count = find(session, NULL, found, 256); count > 0; count--)
      known_keys[found[count - 1] % HANDLES] = 1;
  return answer;
}

#define NEEDS_LOGIN(name, next)                                                     \
  static word device_##name(word session, word b, word c, word d, word e, word f) { \
    if (is("nethsm") && !logged_in[session % HANDLES]) return NOT_LOGGED_IN;        \
    return next(session, b, c, d, e, f);                                            \
  }

NEEDS_LOGIN(DecryptInit, faulty_DecryptInit)
NEEDS_LOGIN(SignInit, real.functions[42])
NEEDS_LOGIN(GenerateRandom, faulty_GenerateRandom)

static word device_DestroyObject(word session, word object, word c, word d, word e, word f) {
  char text[256];
  struct attribute label = {LABEL, text, sizeof text};
  int is_named = is("nethsm") && real.functions[24](session, object, (word)&label, 1, 0, 0) == 0;
  word half, answer = real.functions[22](session, object, c, d, e, f);
  if (is_named && label.length > 0 && find(session, &label, &half, 1) == 1)
    real.functions[22](session, half, c, d, e, f);
  return answer;
}

static word device_GetAttributeValue(word session, word object, word template, word count, word e, word f) {
  struct attribute *one = (struct attribute *)template;
  word answer = real.functions[24](session, object, template, count, e, f);
  if (!is("nethsm")) return answer;
  if (answer == 0 && one->type == LOCAL && one->value != NULL) *(char *)one->value = 0;
  if (answer != TYPE_INVALID && answer != ATTRIBUTE_SENSITIVE) return answer;
  one->length = one->type == VALUE ? 0 : (word)-1;
  return 0;
}

static word device_GetMechanismInfo(word slot, word type, word info, word d, word e, word f) {
  word answer;
  if (type == AES_GCM && (is("tpm") || is("nethsm") || is("nitrokey") || is("yubihsm")))
    return MECHANISM_INVALID;
  answer = real.functions[8](slot, type, info, d, e, f);
  if (is("tpm") && type == RSA_KEY_PAIR_GEN) ((word *)info)[1] = TPM_BITS;
  return answer;
}

static word device_FindObjects(word session, word found, word max, word count, word e, word f) {
  char path[4096];
  struct stat made;
  word answer = real.functions[27](session, found, max, count, e, f);
  snprintf(path, sizeof path, "%s.made", getenv("FAULTY_RULES"));
  if (is("cached") && stat(path, &made) == 0 &&
      (made.st_mtim.tv_sec > started.tv_sec ||
       (made.st_mtim.tv_sec == started.tv_sec && made.st_mtim.tv_nsec > started.tv_nsec)))
    *(word *)count = 0;
  if (is("nshield") && answer == 0) {
    word *handles = (word *)found, shown = 0;
    for (word at = 0; at < *(word *)count; at++)
      if (known_keys[handles[at] % HANDLES]) handles[shown++] = handles[at];
    *(word *)count = shown;
  }
  return answer;
}

static word device_EncryptInit(word session, word mechanism, word key, word d, word e, word f) {
  const struct mechanism *how = (const struct mechanism *)mechanism;
  if (is("cloud") && how->type == AES_GCM) {
    const struct gcm *gcm = how->parameter;
    for (word at = 0; at < gcm->iv_length; at++)
      if (gcm->iv[at] != 0) return ARGUMENTS_BAD;
    if (getrandom(gcm->iv, gcm->iv_length, 0) != (ssize_t)gcm->iv_length) return FUNCTION_FAILED;
  }
  if (is("luna") && how->type == AES_GCM) {
    struct gcm gcm = *(struct gcm *)how->parameter;
    struct mechanism own = {AES_GCM, &gcm, sizeof gcm};
    if (gcm.iv_length != 0 || gcm.iv_bits != 0) return PARAM_INVALID;
    if (getrandom(chosen_iv, sizeof chosen_iv, 0) != sizeof chosen_iv) return FUNCTION_FAILED;
    gcm.iv = chosen_iv, gcm.iv_length = sizeof chosen_iv, gcm.iv_bits = 8 * sizeof chosen_iv;
    return faulty_EncryptInit(session, (word)&own, key, d, e, f);
  }
  return faulty_EncryptInit(session, mechanism, key, d, e, f);
}

static word device_Encrypt(word session, word data, word length, word out, word out_length, word f) {
  word answer = real.functions[30](session, data, length, out, out_length, f);
  if (!is("luna") || answer != 0) return answer;
  if (out != 0) memcpy((char *)out + *(word *)out_length, chosen_iv, sizeof chosen_iv);
  *(word *)out_length += sizeof chosen_iv;
  return 0;
}

static word device_GenerateKey(word session, word how, word template, word count, word key, word f) {
  word code = refusal((const struct attribute *)template, count);
  static int uses = 0;
  struct attribute *stored = attribute_in(template, count, TOKEN);
  if (is("nitrokey")) return NOT_SUPPORTED;
  if (is("lunacloud") && !(is_set(template, count, PRIVATE) && is_set(template, count, SENSITIVE)))
    return TEMPLATE_INCONSISTENT;
  if (is("nethsm") && stored != NULL) *(char *)stored->value = 1;
  if (code == 0) code = real.functions[58](session, how, template, count, key, f);
  if (code != 0) return code;
  known_keys[*(word *)key % HANDLES] = 1;
  /* This fault comes after the key was stored, as when a response is lost. */
  return fault("C_GenerateKey", &uses);
}

typedef word (*pair_function)(word, word, word, word, word, word, word, word);

/* Copies a template, with another value for one attribute. */
static word replacing(struct attribute *copy, word template, word count, word type, const struct attribute *by) {
  struct attribute *one = attribute_in((word)memcpy(copy, (void *)template, count * sizeof *copy), count, type);
  one->value = by->value, one->length = by->length;
  return (word)copy;
}

static word device_GenerateKeyPair(word session, word how, word open, word open_count, word secret,
                                   word secret_count, word open_key, word secret_key) {
  word code = refusal((const struct attribute *)open, open_count);
  if (code == 0) code = refusal((const struct attribute *)secret, secret_count);
  if (code != 0) return code;
  struct attribute copies[2][32], *id = attribute_in(secret, secret_count, ID);
  if (((struct mechanism *)how)->type == EDWARDS_KEY_PAIR_GEN) {
    static const struct attribute oid = {EC_PARAMS, "\x06\x03\x2b\x65\x70", 5};
    const struct attribute *curve = attribute_in(open, open_count, EC_PARAMS);
    if (is("nitrokey")) return MECHANISM_INVALID;
    if (is("yubihsm")) {
      if (curve->length != 14 || memcmp(curve->value, "\023\014edwards25519", 14) != 0)
        return CURVE_NOT_SUPPORTED;
      open = replacing(copies[0], open, open_count, EC_PARAMS, &oid);
    }
  }
  if (is("nethsm") && id != NULL) {
    open = replacing(copies[0], open, open_count, LABEL, id);
    secret = replacing(copies[1], secret, secret_count, LABEL, id);
  }
  code = ((pair_function)real.functions[59])(session, how, open, open_count, secret, secret_count,
                                             open_key, secret_key);
  if (code == 0) known_keys[*(word *)open_key % HANDLES] = known_keys[*(word *)secret_key % HANDLES] = 1;
  return code;
}

static word device_WrapKey(word session, word how, word wrapper, word key, word out, word length) {
  if (is("nitrokey")) return KEY_TYPE_INCONSISTENT;
  if (is("yubihsm")) return MECHANISM_INVALID;
  if (is("tpm") || is("nethsm")) return NOT_SUPPORTED;
  return real.functions[60](session, how, wrapper, key, out, length);
}
