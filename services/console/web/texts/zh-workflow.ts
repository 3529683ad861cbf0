import type { enWorkflow } from './en-workflow.ts';

const all = new Intl.ListFormat('zh-CN');
const number = new Intl.NumberFormat('zh-CN');
const any = new Intl.ListFormat('zh-CN', { type: 'disjunction' });

/** Simplified Chinese texts for workflows. */
export const zhWorkflow = {
  workflow: {
    steps: '步骤',
    views: { drawing: '流程图', list: '列表' },
    tooMany: (count) => `共 ${number.format(count)} 个步骤，数量过多，不画流程图。`,
    states: { SKIPPED: '不运行', ASSUMED: '视为成功' },
    result: '结果',
    failure: '失败',
    anyEnd: '结束',
    more: (count) => `另外 ${number.format(count)} 个`,
    after: (parts) => `在 ${all.format(parts)} 之后`,
    afterAny: (parts) => `在 ${any.format(parts)} 之后`,
    any: '任一之后',
    afterAnyFailure: '运行失败时',
    forEach: '逐项运行',
    maxParallel: (count) => `最多同时运行 ${number.format(count)} 个。`,
    optional: '可选',
    disabled: '已停用',
    notAll: '步骤的结果过长，此处无法全部显示。',

    repairStep: '修复步骤',
    repair: '修复工作流',
    openRepair: '打开工作流的新运行',
    cannotRepair: '工作流已变化或无法读取。请在工作流的页面上修复。',
    alone: { again: '仅此步骤：重新运行', startOver: '仅此步骤：从头开始', withPayload: '仅此步骤：使用其他数据…' },
    fromHere: '从此处重新运行',
    assume: '标为成功并继续',
    skip: '跳过',
    skipHelp: '只在其成功之后运行的步骤也不运行',
    fromHereTitle: (step) => `从 ${step} 开始重新运行？`,
    assumeTitle: (step) => `将 ${step} 标为成功？`,
    skipTitle: (step) => `跳过 ${step}？`,
    willRun: (count) => `如果一切顺利，将运行以下 ${number.format(count)} 个步骤：`,
    nothingRuns: '不会运行任何步骤。',
    keepsResults: '其他步骤保留结果。',
    changed: '已更改该运行。',
    waitsForDecision: '工作流正在等待有人决定如何处理失败的步骤。',
    hold: '挂起',
    release: '放行',
    isHeld: '已挂起：不再开始新的步骤',
    holdHelp: '挂起期间不再开始新的步骤，运行中的步骤继续',

    begins: '开始',
  },
} satisfies typeof enWorkflow;
