import { testFailover } from "./matrix.ts";

testFailover(["cut off", "follower"], "certificate");
testFailover(["frozen", "leader"], "JWT");
