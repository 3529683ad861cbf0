import type { FailureDetails } from './notice.ts';

/** Error of a notice that was not delivered. */
export class DeliveryFailed extends Error {
  /** The remedy. Empty if the message has it. */
  readonly remedy: string;
  /** Text of the receiver. It may repeat secrets, so it is kept apart until they are masked. */
  readonly answer: string;
  readonly details: FailureDetails;

  constructor(
    message: string,
    { remedy = '', answer = '', ...details }: FailureDetails & { remedy?: string; answer?: string } = {},
  ) {
    super(message);
    this.name = 'DeliveryFailed';
    this.remedy = remedy;
    this.answer = answer;
    this.details = details;
  }
}
