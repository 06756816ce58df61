import { testAdvice } from "./scenarios.ts";

testAdvice(false);
