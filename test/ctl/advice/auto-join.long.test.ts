import { testAdvice } from "./scenarios.ts";

testAdvice(true);
