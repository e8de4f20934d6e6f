import { defineOperation } from '../../../../vault/index.ts';
import * as messages from '../messages.ts';
import { readConfig, Secret, settingsInForce } from '../secret.ts';
import { writerOf } from '../writers.ts';

export const getMetadata = defineOperation({
  name: 'kv.getMetadata',
  summary: 'Shows the versions and metadata of a secret, without its data',
  pathTemplate: '{mount}/metadata/{path}',
  local: { by: 'mount' },
  capability: 'read',
  engine: 'kv',
  request: messages.pathRequest,
  response: messages.metadataResponse,
  run: {
    kind: 'read',
    handle({ storage, mount }, { path }) {
      const {
        change: _,
        changedVersions: __,
        isChanging: ___,
        isSource: ____,
        writers,
        ...record
      } = new Secret(storage, mount, path).requireRecord();
      const inForce = settingsInForce(record, readConfig(storage, mount));
      const versions = record.versions.map((version) => ({
        ...version,
        writtenBy: writerOf({ writers }, version.version),
      }));
      return { ...record, versions, oldestVersion: versions[0]?.version ?? 0, inForce };
    },
  },
});
