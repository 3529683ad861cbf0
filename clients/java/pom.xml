<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>light-task-scheduler</groupId>
  <artifactId>light-task-scheduler</artifactId>
  <version>0.24.0</version>
  <description>Client and worker for LTS over gRPC</description>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <maven.compiler.release>17</maven.compiler.release>
    <grpc.version>1.76.0</grpc.version>
    <grpc.transport>grpc-netty-shaded</grpc.transport>
    <protobuf.version>3.25.8</protobuf.version>
    <gson.version>2.11.0</gson.version>
    <tools.os>linux</tools.os>
    <tools.arch>x86_64</tools.arch>
    <!-- The released .proto files keep their options. The library adds these to a copy. -->
    <stub.options>option java_package = 'lts.proto'; option java_multiple_files = true;</stub.options>
    <stub.dir>${project.build.directory}/generated-sources/protobuf</stub.dir>
    <protoc.dir>${project.build.directory}/protoc</protoc.dir>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-protobuf</artifactId>
      <version>${grpc.version}</version>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-stub</artifactId>
      <version>${grpc.version}</version>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>${grpc.transport}</artifactId>
      <version>${grpc.version}</version>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
      <version>${protobuf.version}</version>
    </dependency>
    <dependency>
      <groupId>com.google.code.gson</groupId>
      <artifactId>gson</artifactId>
      <version>${gson.version}</version>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <version>3.1.0</version>
        <executions>
          <execution>
            <phase>generate-sources</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <target>
                <delete dir="${stub.dir}"/>
                <delete dir="${protoc.dir}"/>
                <mkdir dir="${stub.dir}"/>
                <copy todir="${protoc.dir}"><fileset dir="${project.basedir}/../../proto" includes="lts/**"/></copy>
                <replace dir="${protoc.dir}" encoding="UTF-8" token="package lts.v1;" value="package lts.v1; ${stub.options}"/>
                <!-- The programs are dependencies, unless a profile or -D has set these two properties. -->
                <dependencyfilesets/>
                <pathconvert property="protoc" setonempty="false">
                  <restrict><fileset refid="maven.project.dependencies"/><name regex="protoc-[^g][^/\\]*\.exe$"/></restrict>
                </pathconvert>
                <pathconvert property="grpc.plugin" setonempty="false">
                  <restrict><fileset refid="maven.project.dependencies"/><name regex="grpc-java-[^/\\]*\.exe$"/></restrict>
                </pathconvert>
                <copy file="${protoc}" tofile="${protoc.dir}/protoc.exe"/>
                <copy file="${grpc.plugin}" tofile="${protoc.dir}/grpc.exe"/>
                <chmod dir="${protoc.dir}" includes="*.exe" perm="u+x"/>
                <apply executable="${protoc.dir}/protoc.exe" dir="${protoc.dir}" relative="true" parallel="true" failonerror="true">
                  <arg value="--plugin=protoc-gen-grpc=${protoc.dir}/grpc.exe"/>
                  <arg value="--java_out=${stub.dir}"/>
                  <arg value="--grpc_out=${stub.dir}"/>
                  <fileset dir="${protoc.dir}" includes="**/*.proto"/>
                </apply>
                <!-- Some versions of the plugin write an annotation that Java 17 does not have. -->
                <replaceregexp match="@javax.annotation.Generated\(.*?\.proto.\)" replace="" flags="s" encoding="UTF-8">
                  <fileset dir="${stub.dir}" includes="**/*Grpc.java"/>
                </replaceregexp>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.10.1</version>
        <executions>
          <execution>
            <id>default-compile</id>
            <configuration>
              <compileSourceRoots>
                <root>${project.build.sourceDirectory}</root>
                <root>${stub.dir}</root>
              </compileSourceRoots>
              <showWarnings>true</showWarnings>
              <compilerArgs><arg>-Xlint:all</arg></compilerArgs>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>central</id>
      <activation><property><name>!debian</name></property></activation>
      <dependencies>
        <dependency>
          <groupId>com.google.protobuf</groupId>
          <artifactId>protoc</artifactId>
          <version>${protobuf.version}</version>
          <type>exe</type>
          <classifier>${tools.os}-${tools.arch}</classifier>
          <scope>provided</scope>
        </dependency>
        <dependency>
          <groupId>io.grpc</groupId>
          <artifactId>protoc-gen-grpc-java</artifactId>
          <version>${grpc.version}</version>
          <type>exe</type>
          <classifier>${tools.os}-${tools.arch}</classifier>
          <scope>provided</scope>
        </dependency>
      </dependencies>
    </profile>
    <!-- With -Ddebian, all comes from Debian's packages. Its compilers are known, so a warning is an error. -->
    <profile>
      <id>debian</id>
      <activation><property><name>debian</name></property></activation>
      <properties>
        <grpc.version>debian</grpc.version>
        <grpc.transport>grpc-netty</grpc.transport>
        <protobuf.version>debian</protobuf.version>
        <gson.version>debian</gson.version>
        <protoc>/usr/bin/protoc</protoc>
        <grpc.plugin>/usr/bin/grpc_java_plugin</grpc.plugin>
        <maven.compiler.failOnWarning>true</maven.compiler.failOnWarning>
      </properties>
    </profile>
    <profile>
      <id>mac</id>
      <activation><os><family>mac</family></os></activation>
      <properties><tools.os>osx</tools.os></properties>
    </profile>
    <profile>
      <id>windows</id>
      <activation><os><family>windows</family></os></activation>
      <properties><tools.os>windows</tools.os></properties>
    </profile>
    <profile>
      <id>arm</id>
      <activation><os><arch>aarch64</arch></os></activation>
      <properties><tools.arch>aarch_64</tools.arch></properties>
    </profile>
  </profiles>
</project>
