<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>light-task-scheduler</groupId>
    <artifactId>light-task-scheduler-parent</artifactId>
    <version>0.26.0</version>
  </parent>
  <artifactId>light-task-scheduler</artifactId>
  <name>LTS over gRPC for Java</name>
  <description>Client and worker for the job scheduler LTS over gRPC</description>

  <properties>
    <module.name>lts</module.name>
  </properties>

  <dependencies>
    <!-- gRPC alone would bring protobuf 3. -->
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
      <version>${protobuf.version}</version>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-protobuf</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-stub</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-netty-shaded</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>com.google.code.gson</groupId>
      <artifactId>gson</artifactId>
      <version>2.15.0</version>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
      <version>1.0.1</version>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- The released .proto files keep their options. The library adds its own to a copy. -->
      <plugin>
        <groupId>com.google.code.maven-replacer-plugin</groupId>
        <artifactId>replacer</artifactId>
        <version>1.5.3</version>
        <configuration>
          <basedir>${project.basedir}/../../../proto</basedir>
          <includes><include>lts/**/*.proto</include></includes>
          <outputBasedir>${project.build.directory}</outputBasedir>
          <outputDir>proto</outputDir>
          <token>package lts.v1;</token>
          <value>$0 option java_package = "lts.proto"; option java_multiple_files = true;</value>
        </configuration>
        <executions><execution><phase>initialize</phase><goals><goal>replace</goal></goals></execution></executions>
      </plugin>
      <plugin>
        <groupId>io.github.ascopes</groupId>
        <artifactId>protobuf-maven-plugin</artifactId>
        <version>5.1.14</version>
        <configuration>
          <protoc>${protobuf.version}</protoc>
          <ignoreProjectDependencies>true</ignoreProjectDependencies>
          <embedSourcesInClassOutputs>false</embedSourcesInClassOutputs>
          <sourceDirectories><directory>${project.build.directory}/proto</directory></sourceDirectories>
          <plugins>
            <plugin kind="binary-maven">
              <groupId>io.grpc</groupId>
              <artifactId>protoc-gen-grpc-java</artifactId>
              <version>${grpc.version}</version>
            </plugin>
          </plugins>
        </configuration>
        <executions><execution><goals><goal>generate</goal></goals></execution></executions>
      </plugin>
    </plugins>
  </build>
</project>
