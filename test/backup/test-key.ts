/** A key pair from age-keygen that protects nothing but test data. */
export const TEST_KEY = {
  recipient: "age1xzdq4qmjj56qepuj3g2vf2gm5j8ve9zr5cwlk72vlklnns9rsggqt2dll5",
  identity: "AGE-SECRET-KEY-1PQG3F2CCR8RCQYLYVFA4V0UJ9EGYPRPY7DEQ98HAGKLLPFCV92PQCJERPA",
} as const;
