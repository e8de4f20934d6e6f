import { postgresRoles } from '../../../formats/database-setup/index.ts';
import { type Form } from '../../../vault/index.ts';

export const databaseForms: Readonly<Record<string, Form>> = {
  putConnection: {
    common: [
      {
        name: 'pluginName',
        label: 'Database',
        options: {
          'postgresql-database-plugin': 'PostgreSQL',
          'mysql-database-plugin': 'MySQL or MariaDB',
          'mongodb-database-plugin': 'MongoDB',
          'redis-database-plugin': 'Redis or Valkey',
        },
      },
      'connectionUrl',
      { name: 'host', when: { pluginName: ['redis-database-plugin'] } },
      { name: 'port', when: { pluginName: ['redis-database-plugin'] } },
      'username',
      'password',
      { name: 'allowedRoles', suggests: 'database.putRole' },
    ],
  },
  putRole: {
    common: [
      'dbName',
      {
        name: 'creationStatements',
        examples: {
          'Read PostgreSQL': postgresRoles().read,
          'Read and write PostgreSQL': postgresRoles().write,
        },
      },
      'defaultTtlMs',
      'maxTtlMs',
    ],
  },
  putStaticRole: { common: ['dbName', 'username', 'rotationPeriodMs'] },
  rotateRoot: {
    title: 'Rotate password',
    of: 'putConnection',
    warning: 'Other programs that use the same account lose access',
  },
  login: { title: 'Get credentials', of: 'putRole' },
  staticLogin: { title: 'Get credentials', of: 'putStaticRole' },
  rotateRole: { title: 'Rotate password', of: 'putStaticRole' },
};
