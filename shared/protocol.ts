/**
 * The number of the protocol between libraries and servers. A release raises it by one if its libraries or gateways need
 * anything that the servers of the release before lack. Each library in clients/ has the same number.
 */
export const protocol: number = 1;
