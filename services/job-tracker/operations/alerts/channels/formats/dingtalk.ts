/** DingTalk's custom robots. */
import { createHmac } from 'node:crypto';
import type { Notice } from '../notice.ts';
import { fitNotice, hasAtMost } from './fit-notice.ts';
import { fieldsOf, type HttpFormat, rateLimited, type Refusal, refusalOfCode } from './format.ts';
import { markdownOf } from './markdown.ts';
import { withoutMarkdown } from './texts.ts';

const maxBodyBytes = 20_000;

/** A robot that sends more than 20 messages in a minute is blocked for ten. */
const blocked = rateLimited(600_000);
const unknownRobot: Refusal = {
  remedy: 'the robot is removed or its access_token is mistyped; copy its address again',
};

const refusedText: Refusal = {
  remedy: 'DingTalk refuses a word or link in the notice; the notice is sent again with less text',
};

const refusals: Readonly<Record<number, Refusal>> = {
  130101: blocked,
  410100: blocked,
  300001: unknownRobot,
  300005: unknownRobot,
  400101: unknownRobot,
  400102: { remedy: 'the robot is turned off; turn it on in the settings of the group' },
  400106: unknownRobot,
  400013: { remedy: 'the group of the robot is dissolved; add a robot to another one' },
  90030: {
    remedy: 'the organization has used up its quota of webhook calls; raise it, or use another channel',
    retryAfterMs: 3_600_000,
  },
  430101: refusedText,
  430102: refusedText,
  430103: refusedText,
  430104: refusedText,
  310000: {
    remedy:
      "check the robot's security settings: its secret belongs in sign_with, its keyword must be LTS, its address list needs the trackers, and their clocks must be right",
  },
};

export const dingtalk: HttpFormat = {
  request({ signWith, language }, notice, now) {
    const render = (shortened: Notice): string =>
      JSON.stringify({
        msgtype: 'markdown',
        markdown: { title: withoutMarkdown(shortened.title), text: markdownOf(shortened, language, '  \n') },
        at: { isAtAll: false },
      });
    const timestamp = String(Math.floor(now));
    const sign = createHmac('sha256', signWith).update(`${timestamp}\n${signWith}`).digest('base64');
    return {
      body: fitNotice(notice, render, hasAtMost(maxBodyBytes)),
      query: signWith === '' ? {} : { timestamp, sign },
    };
  },
  refusalIn: (body) => refusalOfCode(fieldsOf(body)['errcode'], 'DingTalk', refusals),
};
