/** The verification of certificates by Go's rules. Like `./go`, this entry point is internal. */
export { connectTls, type ConnectTlsOptions, IS_NODE, overrideChainError } from "./connect-tls.ts";
export { verifyChain } from "./verify-chain.ts";
