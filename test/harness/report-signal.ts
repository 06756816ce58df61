/** On this signal, a test process prints its open handles and exits. */
export const REPORT_SIGNAL = "SIGUSR2";
