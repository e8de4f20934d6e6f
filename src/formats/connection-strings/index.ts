export {
  type ConnectionString,
  hasValidEscapes,
  isLiteral,
  MASK,
  type Parameter,
  PLACEHOLDERS,
  parameter,
  percentDecoded,
  unquoted,
  valueIn,
  withoutPassword,
  withSecrets,
  write,
} from './connection-string.ts';
export { type LdapUrl, readLdapUrls } from './ldap-urls.ts';
export {
  keywordValue,
  type PostgresSettings,
  postgresParameters,
  postgresServers,
  postgresSettings,
  settingsBeforeQuery,
  writePostgres,
} from './postgres-settings.ts';
export { readDsn, readKeywords, readPostgres, readQuery, readUrl } from './readers.ts';
export { areLocal, endpointOf, isPort, readServers, type Server, splitHosts } from './servers.ts';
