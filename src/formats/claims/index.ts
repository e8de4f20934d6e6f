export {
  type Claims,
  claimAt,
  claimInside,
  claimsIn,
  claimText,
  claimValues,
  subjectName,
} from './claims.ts';
