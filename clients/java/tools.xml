<?xml version="1.0" encoding="UTF-8"?>
<!-- The tools of `make check`. Their checksums are in tools.sha256. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>com.cloudlicenses</groupId>
  <artifactId>tools</artifactId>
  <version>0</version>
  <packaging>pom</packaging>
  <build>
    <plugins>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>3.11.0</version>
        <configuration>
          <artifactItems>
            <artifactItem>
              <groupId>com.google.googlejavaformat</groupId>
              <artifactId>google-java-format</artifactId>
              <version>2.0.0</version>
              <classifier>all-deps</classifier>
              <destFileName>format.jar</destFileName>
            </artifactItem>
            <artifactItem>
              <groupId>org.junit.platform</groupId>
              <artifactId>junit-platform-console-standalone</artifactId>
              <version>6.1.3</version>
              <destFileName>junit.jar</destFileName>
            </artifactItem>
          </artifactItems>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
