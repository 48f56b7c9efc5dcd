jar=$ROOT/dist/cloudlicenses-$VERSION.jar
# Nothing in the jar can clash with the host's classes, or register itself as a service.
if jar --list --file "$jar" | grep -vE '/$|^(com/cloudlicenses/|META-INF/(maven/com.cloudlicenses/|MANIFEST.MF$)|module-info.class$)'; then exit 1; fi
keytool -importcert -noprompt -file "$CA_FILE" -keystore trust.p12 -storepass changeit
javac --release 17 -cp "$jar" Host.java
java -version
timeout 60 java -cp "$jar:." Host
