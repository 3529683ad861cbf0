export * from '#built/job-type';
