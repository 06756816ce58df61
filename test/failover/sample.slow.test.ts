// @exclusive An election, a login and a write must fit into the default timeout of five seconds.
import { testFailover } from "./matrix.ts";

testFailover(["cut off", "follower"], "certificate");
testFailover(["frozen", "leader"], "JWT");
