// CRC-32C with the instructions of x64 and arm64. It replaces LevelDB's port/port_posix_sse.cc, which knows only x64.
//
// An instruction takes three cycles, but a new one can start in each. So three adjacent stripes are summed at once. A CRC
// is linear: that of A followed by B is that of A followed by zeros, XOR that of B.
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#if defined(__x86_64__)
#include <cpuid.h>
static bool HasInstruction() {
  unsigned a, b, c, d;
  return __get_cpuid(1, &a, &b, &c, &d) && (c & bit_SSE4_2);
}
#define ADD_WORD "crc32q %1, %0"
#define ADD_BYTE "crc32b %b1, %k0"
#elif defined(__aarch64__)
#include <sys/auxv.h>
static bool HasInstruction() { return getauxval(AT_HWCAP) & (1 << 7); }  // HWCAP_CRC32
#define ADD_WORD ".arch_extension crc\ncrc32cx %w0, %w0, %x1"
#define ADD_BYTE ".arch_extension crc\ncrc32cb %w0, %w0, %w1"
#else
static bool HasInstruction() { return false; }
#define ADD_WORD ""
#define ADD_BYTE ""
#endif

static const size_t kStripeBytes = 168;

static inline uint64_t AddWord(uint64_t crc, const char* bytes) {
  uint64_t word;
  memcpy(&word, bytes, 8);
  asm volatile(ADD_WORD : "+r"(crc) : "r"(word));
  return crc;
}

static inline uint64_t AddByte(uint64_t crc, uint32_t byte) {
  asm volatile(ADD_BYTE : "+r"(crc) : "r"(byte));
  return crc;
}

// Extends a CRC by a stripe of zeros, with a table for each of its bytes.
struct ZeroStripe {
  uint32_t table[4][256];

  ZeroStripe() {
    const char zeros[8] = {};
    for (uint32_t at = 0; at < 4 * 256; at++) {
      uint64_t crc = (at % 256) << (at / 256 * 8);
      for (size_t done = 0; done < kStripeBytes; done += 8) crc = AddWord(crc, zeros);
      table[at / 256][at % 256] = crc;
    }
  }

  uint32_t After(uint32_t crc) const {
    return table[0][crc & 255] ^ table[1][crc >> 8 & 255] ^ table[2][crc >> 16 & 255] ^ table[3][crc >> 24];
  }
};

namespace leveldb::port {

// Returns 0 on a processor without the instruction. LevelDB then uses its own tables.
uint32_t AcceleratedCRC32C(uint32_t previous, const char* bytes, size_t size) {
  static const bool has_instruction = HasInstruction();
  if (!has_instruction) return 0;
  static const ZeroStripe zeros;
  uint64_t crc = ~previous;
  for (; size >= 3 * kStripeBytes; size -= 3 * kStripeBytes, bytes += 3 * kStripeBytes) {
    uint64_t second = 0, third = 0;
    for (size_t at = 0; at < kStripeBytes; at += 8) {
      crc = AddWord(crc, bytes + at);
      second = AddWord(second, bytes + kStripeBytes + at);
      third = AddWord(third, bytes + 2 * kStripeBytes + at);
    }
    crc = zeros.After(zeros.After(crc) ^ second) ^ third;
  }
  for (; size >= 8; size -= 8, bytes += 8) crc = AddWord(crc, bytes);
  for (; size > 0; size--) crc = AddByte(crc, *bytes++);
  return ~crc;
}

}  // namespace leveldb::port
