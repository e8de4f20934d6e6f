/**
 * The cost of each guess for an attacker who has stolen the hash of a password or PIN: the base-2 logarithm of scrypt's
 * N, with r = 8 and p = 1 (RFC 7914). After a change of these numbers, stored hashes of passwords and PINs no longer
 * match.
 *
 * Most tests that log in are about something else, so they set lower costs.
 */
export const guessCosts = {
  /** Hashing a password at this cost takes a tenth of a second. */
  password: 15,
  pin: 14,
};
