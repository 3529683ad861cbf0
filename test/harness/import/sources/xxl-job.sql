/*M!999999\- enable the sandbox mode */
-- MariaDB dump 10.19
/*!40101 SET NAMES utf8mb4 */;
CREATE TABLE `xxl_job_group` (
  `id` int(11) NOT NULL,
  `app_name` varchar(64) NOT NULL COMMENT 'a name, (unique); it''s short',
  `access_token` varchar(255) DEFAULT NULL,
  PRIMARY KEY (`id`),
  UNIQUE KEY `by_name` (`app_name`)
) ENGINE=InnoDB;
INSERT INTO `xxl_job_group` VALUES (1,'shop','SECRET-token'),(2,'mail',NULL);
CREATE TABLE `xxl_job_info` (
  `id` int(11), `job_group` int(11), `job_desc` text, `alarm_email` text, `schedule_type` text, `schedule_conf` text,
  `misfire_strategy` text, `executor_route_strategy` text, `executor_handler` text, `executor_param` text,
  `executor_block_strategy` text, `executor_timeout` int(11), `executor_fail_retry_count` int(11), `glue_type` text,
  `glue_source` mediumtext, `child_jobid` text, `trigger_status` tinyint(4), `trigger_next_time` bigint(13)
);
LOCK TABLES `xxl_job_info` WRITE;
INSERT INTO `xxl_job_info` VALUES
(1,1,'日终结算','','CRON','0 0 3 * * ?','DO_NOTHING','ROUND','settle',' a),(\'b\';\\ -- /*\r\n\"c\" ','SERIAL_EXECUTION',90,2,'BEAN','','2, 4,9',1,1798311600000),
(2,1,'clean','','NONE','','DO_NOTHING','SHARDING_BROADCAST','','x','COVER_EARLY',0,0,'GLUE_SHELL','#!/bin/sh\necho \"$1\"\n','1',0,0),
(3,1,'poll','ops@example.com','FIX_RATE','7','FIRE_ONCE_NOW','BUSYOVER','poll',NULL,'DISCARD_LATER',0,0,'BEAN',NULL,NULL,1,1798311603000),
(4,2,'stopped','','CRON','0 0/60 * * * ?','DO_NOTHING','FAILOVER','send','007','SERIAL_EXECUTION',0,0,'BEAN','','',0,0),
(5,2,'by hand','','CRON','0 0 0 1 1 ? 2020','DO_NOTHING','FIRST','send','','SERIAL_EXECUTION',0,0,'BEAN','','',0,0),
(6,7,'orphan','','CRON','0 0 3 * * ?','DO_NOTHING','FIRST','send','','SERIAL_EXECUTION',0,0,'BEAN','','',1,0);
UNLOCK TABLES;
INSERT INTO `xxl_job_user` VALUES (1,'admin','SECRET-password');
-- Dump completed on 2026-12-26
