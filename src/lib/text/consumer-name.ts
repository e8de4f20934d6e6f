const CONSUMER = /^[A-Za-z0-9][\w.:@/+-]{0,127}$/;

/** Why the name under which a program reads secrets is invalid; undefined if it is valid. */
export function faultOfConsumer(name: string): string | undefined {
  return CONSUMER.test(name)
    ? undefined
    : 'is not 1 to 128 letters, digits and ". _ - : @ / +" that begin with a letter or digit';
}
