// A separate module, because bundlers do not know the exports of a CommonJS package that is imported dynamically.
export * as grpc from "@grpc/grpc-js";
