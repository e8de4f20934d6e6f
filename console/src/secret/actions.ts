/** The text that is displayed for each operation in the audit log. */
const ACTIONS: Readonly<Record<string, string>> = {
  'kv.get': 'Read',
  'kv1.get': 'Read',
  'kv.put': 'Written',
  'kv1.put': 'Written',
  'kv.patch': 'Patched',
  'kv.getSubkeys': 'Listed fields',
  'kv.getMetadata': 'Metadata read',
  'kv.deleteVersions': 'Versions deleted',
  'kv.delete': 'Deleted',
  'kv.undelete': 'Restored',
  'kv.destroy': 'Versions destroyed',
  'kv.patchMetadata': 'Owner or tags changed',
  'kv.putMetadata': 'Owner or tags changed',
  'kv.deleteMetadata': 'Deleted permanently',
  'kv.rollback': 'Rolled back',
  'kv.move': 'Moved',
  'kv.copy': 'Copied',
  'kv.diff': 'Environments compared',
  'kv.previewPromotion': 'Promotion previewed',
  'kv.promote': 'Promoted',
  'kv.allowLink': 'Link allowed',
  'kv.withdrawLink': 'Link withdrawn',
  'kv.putLinkPermissions': 'Link permissions replaced',
  'kv.deleteLinkPermissions': 'All links withdrawn',
  'kv.getLinks': 'Links viewed',
  'kv.import': 'Imported',
  'kv.getRotation': 'Rotation viewed',
  'kv.getRotationState': 'Rotation viewed',
  'kv.putRotation': 'Rotation set up',
  'kv.deleteRotation': 'Rotation removed',
  'kv.runRotation': 'Rotated',
  'kv.takeBackRotation': 'Rotation rolled back',
  'kv1.delete': 'Deleted',
  'database.login': 'Credentials issued',
  'database.staticLogin': 'Read',
  'directory.staticLogin': 'Read',
  'rabbitmq.login': 'Credentials issued',
  'pki.issue': 'Certificate issued',
  'pki.revoke': 'Certificate revoked',
  'ssh.sign': 'Certificate signed',
  'transit.encrypt': 'Encrypted',
  'transit.decrypt': 'Decrypted',
  'database.putConnection': 'Database connected',
  'namespace.mount': 'Engine enabled',
  'namespace.unmount': 'Engine disabled',
  'namespace.enableAuth': 'Auth method enabled',
  'token.create': 'Token created',
  'policy.put': 'Policy changed',
  'policy.delete': 'Policy deleted',
  'wrapping.wrap': 'Shared once',
  'wrapping.unwrap': 'Unwrapped',
  'approval.ask': 'Approval requested',
  'approval.approve': 'Request approved',
  'approval.refuse': 'Request refused',
  'approval.review': 'Request reviewed',
  'emergency.ask': 'Emergency access requested',
  'mfa.validate': 'Logged in',
  'mfa.adminGenerate': 'Second factor created',
  'mfa.adminDestroy': 'Second factor removed',
  'userpass.startReset': 'Password reset started',
  'userpass.cancelReset': 'Password reset cancelled',
  'userpass.finishReset': 'Password reset',
  'token.revokeSelf': 'Logged out',
  'token.lookupSelf': 'Session checked',
  'namespace.reachableMounts': 'Engines listed',
  'namespace.listedMounts': 'Login page opened',
  'leaver.end': 'Person offboarded',
  'kv.list': 'Folder listed',
  'kv1.list': 'Folder listed',
  'search.find': 'Searched',
  'search.browse': 'Folder listed',
  'audit.search': 'Audit log searched',
  'token.capabilities': 'Checked permissions',
  'pki.generateRoot': 'Certificate authority created',
  'pki.sign': 'Certificate signed',
};

/** The text that is displayed for the verb of any other operation. */
const VERBS: Readonly<Record<string, string>> = {
  approve: 'approved',
  configure: 'changed',
  create: 'created',
  delete: 'deleted',
  generate: 'created',
  get: 'viewed',
  list: 'listed',
  lookup: 'looked up',
  patch: 'changed',
  put: 'changed',
  refuse: 'refused',
  renew: 'renewed',
  review: 'reviewed',
  revoke: 'revoked',
  rotate: 'rotated',
  tune: 'changed',
};

/** Describes an operation: "Read" for "kv.get", "Role changed" for "ssh.putRole", or "Cluster: step down". */
export function actionOf(operation: string): string {
  const known = ACTIONS[operation];
  if (known !== undefined) return known;
  const [area = '', verb = '', ...nouns] = operation
    .replace(/By(?:Id|Name)$/, '')
    .split(/\.|(?=[A-Z])/)
    .map((word) => word.toLowerCase());
  if (verb === 'login' || verb === 'callback') return 'Logged in';
  if (operation.endsWith('.authUrl')) return 'Login started';
  const done = VERBS[verb];
  const words =
    done === undefined
      ? [`${area}:`, verb, ...nouns]
      : [...(nouns.length === 0 ? [area] : nouns), done];
  return verb === '' ? operation : words.join(' ').replace(/^./, (first) => first.toUpperCase());
}
