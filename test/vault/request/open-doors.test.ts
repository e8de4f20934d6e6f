import { expect, it } from 'vitest';
import { allOperations } from '../../../src/server/plugins.ts';
import type { Operation } from '../../../src/vault/plugin/operations/define-operation.ts';

const operations = [...allOperations().values()];
const named = (isMeant: (one: Operation) => boolean) =>
  operations
    .filter(isMeant)
    .map(({ name }) => name)
    .sort();
const listed = (names: string) => names.trim().split(/\s+/).sort();

/** Each of them requires something else: a share, a join token, a wrapping token, a client's secret. */
const ANONYMOUS = `
  cluster.join cluster.locate
  consent.agree consent.get consent.takeBack seal.getDualControl
  export.agree export.getConsent
  issuer.discovery issuer.keys
  mfa.validate
  namespace.listedMounts
  pki.acmeAccount pki.acmeAuthorization pki.acmeCertificate pki.acmeChallenge pki.acmeDirectory
  pki.acmeFinalize pki.acmeKeyChange pki.acmeMoreOrders pki.acmeNewAccount pki.acmeNewNonce
  pki.acmeNewOrder pki.acmeOrder pki.acmeOrders pki.acmeOtherChain pki.acmeRefuseGet
  pki.acmeRenewalInfo pki.acmeRevoke
  pki.askOcsp pki.getCertificate pki.getCrl pki.getDeltaCrl pki.listIssuers pki.readAuthorities pki.readAuthorityFile
  pki.readCertificateFile pki.readChainFile pki.readCrlFile pki.readIssuerCertificate pki.readOcsp
  pki.findEstLabel pki.scepGet pki.scepPost
  plugin.open
  provider.describeLogin provider.discovery provider.keys provider.redeem provider.userInfo
  recovery.agreeToRoot recovery.begin recovery.declareGone recovery.cancelRoot recovery.generateRoot recovery.giveShare
  recovery.rootStatus recovery.startRoot recovery.survey recovery.writeOff
  seal.cancelRekey seal.init seal.proveRekey seal.rekey seal.rekeyProof seal.rekeyStatus
  seal.restartRekeyProof seal.startRekey seal.status seal.unseal
  ssh.getIssuerPublicKey ssh.getPublicKey ssh.verifyPassword
  wrapping.lookup wrapping.publicKey wrapping.rewrap wrapping.unwrap`;
const LOGINS = `
  approle.login aws.login azure.login cert.login emergency.login gcp.login github.login kubernetes.login ldap.login scep.login userpass.login
  jwt.authUrl jwt.callback jwt.login oidc.authUrl oidc.callback oidc.login pluginauth.login userpass.finishReset`;
/** Their answers, or their effects, are limited to what the caller may see. */
const FOR_EVERY_TOKEN = `
  approval.apply approval.ask bookmark.list bookmark.put broker.finish broker.listUsable broker.reportBlocked broker.use
  cluster.discover export.begin export.withdrawConsent
  consent.withdraw
  drift.report inventory.list inventory.listEnding kv.diff kv.previewPromotion namespace.findMount
  namespace.listReachable namespace.reachableMounts plugin.help pluginauth.help search.browse search.find search.findFields`;

it('a caller without a token may log in and use the operations listed here, and nothing else', () => {
  const isLogin = ({ run }: Operation) => run.kind === 'login';
  expect(named(isLogin)).toEqual(listed(LOGINS));
  expect(named((one) => one.access === 'anonymous' && !isLogin(one))).toEqual(listed(ANONYMOUS));
});

it('a caller with a token needs a right for every operation except those listed here', () => {
  const asksForNone = ({ access, capability }: Operation) =>
    access === 'token' && capability === 'none';
  expect(named(asksForNone)).toEqual(listed(FOR_EVERY_TOKEN));
});
