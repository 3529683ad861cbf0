export default {
  output: 'standalone',
  serverExternalPackages: ['light-task-scheduler'],
  outputFileTracingIncludes: { '/**': ['./node_modules/light-task-scheduler/{dist,services}/**/*'] },
};
