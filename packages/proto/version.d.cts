/** The release of Kvorum. */
export declare const VERSION: string;
