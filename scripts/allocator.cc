// Makes glibc and V8 return unused memory to the system. Node has no calls for this.
#include <dlfcn.h>
#include <node_api.h>
#include <stdlib.h>
#ifdef __GLIBC__
#include <malloc.h>
#endif

namespace {

// After one large block was freed, glibc would retain up to 64 MB at the end of each thread's arena.
napi_value Tune(napi_env, napi_callback_info) {
#ifdef __GLIBC__
  mallopt(M_ARENA_MAX, 2);
  mallopt(M_MMAP_THRESHOLD, 256 * 1024);
  mallopt(M_TRIM_THRESHOLD, 1024 * 1024);
#endif
  return nullptr;
}

// Returns the free pages between blocks that are in use, which glibc never does by itself.
napi_value Trim(napi_env, napi_callback_info) {
#ifdef __GLIBC__
  malloc_trim(0);
#endif
  return nullptr;
}

// Starts a collection that shrinks the heap, and that works in small steps, unlike `gc()`. These two functions of V8's
// public API are looked up by name, so that one library serves all versions of Node, and loads even if they are missing.
napi_value Collect(napi_env, napi_callback_info) {
  // v8::Isolate::GetCurrent() and v8::Isolate::MemoryPressureNotification(v8::MemoryPressureLevel)
  static const auto current = reinterpret_cast<void* (*)()>(dlsym(RTLD_DEFAULT, "_ZN2v87Isolate10GetCurrentEv"));
  static const auto notify = reinterpret_cast<void (*)(void*, int)>(
      dlsym(RTLD_DEFAULT, "_ZN2v87Isolate26MemoryPressureNotificationENS_19MemoryPressureLevelE"));
  constexpr int kModerate = 1;
  if (current != nullptr && notify != nullptr) notify(current(), kModerate);
  return nullptr;
}

}  // namespace

NAPI_MODULE_INIT() {
  const napi_property_descriptor functions[] = {
      {"tune", nullptr, Tune}, {"trim", nullptr, Trim}, {"collect", nullptr, Collect}};
  napi_define_properties(env, exports, 3, functions);
  return exports;
}
