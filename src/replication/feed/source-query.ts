import {
  type ChannelCredentials,
  type Server,
  type ServerDuplexStream,
  type ServiceError,
  status,
} from '@grpc/grpc-js';
import type { Clock } from '../../lib/index.ts';
import { internal } from '../../lib/wire/index.ts';
import { ConnectionCredentials } from '../../raft/index.ts';
import { duplex, openStream } from '../peer-channel.ts';
import type { ReplicaFollower } from './replica-follower.ts';

type Response = internal.internal.v1.GetSourceResponse.$Properties;

const getSource = duplex<object, Response>(
  '/strongroom.internal.v1.ReplicaService/GetSource',
  internal.internal.v1.GetSourceRequest,
  internal.internal.v1.GetSourceResponse,
);

const QUERY_MS_MAX = 5_000;

/** Lets previous sources find out which node feeds this replica. */
export function serveSource(port: Pick<Server, 'addService'>, follower: ReplicaFollower): void {
  const respond = (call: ServerDuplexStream<object, Response>): void => {
    const { state, source = 0 } = follower.status();
    call.on('error', () => undefined);
    call.write({ source: state === 'connecting' ? 0 : source });
    call.end();
  };
  port.addService({ getSource }, { getSource: respond });
}

/** Whether the replica at `address` is known to need no feed from the node `self` any more. */
export async function followsAnother(
  self: number,
  address: string,
  credentials: ChannelCredentials,
  clock: Clock,
): Promise<boolean> {
  const connection = new ConnectionCredentials(credentials);
  const { client, stream } = openStream(address, connection, getSource);
  const timer = clock.after(QUERY_MS_MAX, () => stream.cancel());
  const hasMoved = await new Promise<boolean>((resolve) => {
    stream.on('data', ({ source }: Response) => resolve(source !== 0 && source !== self));
    // An earlier release cannot say. But it is reachable, so it is not cut off.
    stream.on('error', ({ code }: ServiceError) => resolve(code === status.UNIMPLEMENTED));
    stream.end({});
    stream.on('end', () => resolve(false));
  });
  timer.cancel();
  client.close();
  connection.end();
  return hasMoved;
}
