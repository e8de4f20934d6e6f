const signals = ['SIGINT', 'SIGTERM'] as const;

/**
 * Keeps Ctrl-C from ending the process before the heal. A library below testcontainers kills the process if it finds no
 * other listener, and one added with `once` is gone by then. This permanent listener exits at the second signal.
 */
export function holdSignals(): Disposable {
  let count = 0;
  const heard = () => {
    count += 1;
    if (count > 1) process.exit(130);
  };
  for (const signal of signals) process.on(signal, heard);
  return {
    [Symbol.dispose]() {
      for (const signal of signals) process.off(signal, heard);
    },
  };
}
