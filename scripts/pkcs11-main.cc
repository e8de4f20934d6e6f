// The main file of the PKCS#11 binding, with one more function for the HSM process.
#include <node_api.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <unistd.h>

// The binding's own `Init` is captured instead of registered, so that ours can wrap it.
#undef NAPI_MODULE
#define NAPI_MODULE(name, init) static const napi_addon_register_func InitBinding = init;
#include "node_modules/pkcs11js/src/main.cpp"

namespace {

// A running login gets this long to finish writing the token.
constexpr time_t kGraceSeconds = 2;

void Wait(time_t seconds) {
  timespec left = {seconds, 0};
  while (nanosleep(&left, &left) != 0) {
  }
}

void* WatchParent(void* parent) {
  while (getppid() == reinterpret_cast<intptr_t>(parent)) Wait(1);
  Wait(kGraceSeconds);
  kill(getpid(), SIGKILL);
  return nullptr;
}

// Starts a thread that kills this process once its parent is no longer the process with the given id.
napi_value EndWithParent(napi_env env, napi_callback_info info) {
  size_t count = 1;
  napi_value argument;
  int32_t parent;
  pthread_t thread;
  if (napi_get_cb_info(env, info, &count, &argument, nullptr, nullptr) != napi_ok ||
      napi_get_value_int32(env, argument, &parent) != napi_ok ||
      pthread_create(&thread, nullptr, WatchParent, reinterpret_cast<void*>(intptr_t{parent})) != 0)
    napi_throw_error(env, nullptr, "cannot start the thread that watches the parent process");
  return nullptr;
}

}  // namespace

NAPI_MODULE_INIT() {
  const napi_property_descriptor function = {"endWithParent", nullptr, EndWithParent};
  napi_define_properties(env, exports, 1, &function);
  return InitBinding(env, exports);
}
