import type { Connection, KmipClient } from '../../formats/kmip-clients/index.ts';
import { splitAddress } from '../../lib/index.ts';

/** A client's configuration, and the servers for which it has no setting. */
export function configurationOf(
  client: KmipClient,
  connection: Omit<Connection, 'hosts' | 'port'>,
) {
  const withServers = (addresses: readonly string[]) => {
    const { port } = splitAddress(addresses[0] ?? '');
    const hosts = addresses
      .map(splitAddress)
      .flatMap((one) => (one.port === port ? [one.host] : []));
    return {
      hosts,
      port,
      configuration: client.lines({ ...connection, addresses, hosts, port }).join('\n'),
    };
  };
  const { addresses } = connection;
  const result = withServers(addresses);
  const unused = addresses.filter(
    (_, at) =>
      at > 0 && withServers(addresses.toSpliced(at, 1)).configuration === result.configuration,
  );
  return { ...result, unused };
}
