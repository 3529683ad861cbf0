elasticjob:
  reg-center: { namespace: web, digest: SECRET-digest }
  jobs:
    warmUp:
      elastic-job-type: HTTP
      cron: 0 0 6 * * ?
      sharding-total-count: 1
      props:
        http: { uri: 'http://127.0.0.1:9/warm', method: POST, data: all=1 }
    login:
      cron: 0 0 6 * * ?
      props: { http.uri: 'ftp://me:SECRET@127.0.0.1/' }
    feed:
      elasticJobClass: com.example.Feed
      props: { streaming.process: true }
