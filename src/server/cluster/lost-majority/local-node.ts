import { existsSync } from 'node:fs';
import { StrongroomError } from '../../../lib/index.ts';
import { readNodeConfig } from '../../config/index.ts';
import { NODE_SERVER_NAME, tlsPaths } from '../certificates/index.ts';
import { readControlKey } from './control-key.ts';

/** The node on this machine, for people who can read its data directory. */
export interface LocalNode {
  /** The address for clients. */
  readonly address: string;
  readonly insecurePlaintext: boolean;
  readonly caFile: string;
  /** The name under which it shows a certificate of that CA, if other clients see the operator's own. */
  readonly serverName: string | undefined;
  /** @throws StrongroomError `cli.file-unreadable` */
  controlKey(): Promise<string>;
}

/** @throws StrongroomError `config.invalid` */
export function localNode(configFile: string): LocalNode {
  const { api, dataDir } = readNodeConfig(configFile);
  const { ca, temporary } = tlsPaths(dataDir);
  return {
    address: api.advertise ?? api.listen,
    insecurePlaintext: api.insecurePlaintext,
    serverName: api.tls === undefined ? undefined : NODE_SERVER_NAME,
    caFile: existsSync(temporary) ? temporary : ca,
    async controlKey() {
      try {
        return await readControlKey(dataDir);
      } catch (cause) {
        const isMissing = cause instanceof Error && 'code' in cause && cause.code === 'ENOENT';
        throw new StrongroomError(
          'cli.file-unreadable',
          isMissing
            ? `There is no control key in ${dataDir}: start the node first, and run this on its machine`
            : `Cannot read the control key in ${dataDir}: run this as root, or as the user of the node's service`,
          { cause },
        );
      }
    },
  };
}
