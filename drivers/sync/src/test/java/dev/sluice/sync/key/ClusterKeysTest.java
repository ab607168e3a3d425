package dev.sluice.sync.key;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.Security;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** Directors find each other by their keys, at every step of a change, and nobody else does. */
final class ClusterKeysTest {
  @TempDir static Path folder;

  private static ClusterKeys old;
  private static ClusterKeys both;
  private static ClusterKeys fresh;
  private static ClusterKeys foreign;

  @BeforeAll
  static void files() throws IOException {
    // As the daemon has it: its health checks speak to servers that know nothing better.
    Security.setProperty("jdk.tls.disabledAlgorithms", "SSLv3, anon, NULL");
    Path file = folder.resolve("sync.key");
    KeyRotation.create(file);
    old = ClusterKeys.read(file);
    KeyRotation.add(file);
    both = ClusterKeys.read(file);
    KeyRotation.dropOld(file);
    fresh = ClusterKeys.read(file);
    Path other = folder.resolve("other.key");
    KeyRotation.create(other);
    foreign = ClusterKeys.read(other);
  }

  @TestFactory
  Stream<DynamicTest> peersWithACommonKeyConnect() {
    List<List<ClusterKeys>> pairs =
        List.of(
            List.of(old, old),
            List.of(old, both),
            List.of(both, old),
            List.of(both, both),
            List.of(both, fresh),
            List.of(fresh, both),
            List.of(fresh, fresh));
    return pairs.stream()
        .map(pair ->
            DynamicTest.dynamicTest(
                pair.get(0) + " to " + pair.get(1),
                () ->
                    assertThat(Talk.between(pair.get(0)::client, pair.get(1)::server))
                        .isEqualTo(Talk.GOOD)));
  }

  @TestFactory
  Stream<DynamicTest> peersWithoutACommonKeyAreRefusedWithAMessageOnBothSides() {
    List<List<ClusterKeys>> pairs =
        List.of(
            List.of(old, fresh),
            List.of(fresh, old),
            List.of(old, foreign),
            List.of(foreign, both),
            List.of(both, foreign));
    return pairs.stream()
        .map(pair ->
            DynamicTest.dynamicTest(
                pair.get(0) + " to " + pair.get(1),
                () ->
                    assertThat(Talk.between(pair.get(0)::client, pair.get(1)::server))
                        .isEqualTo(new Talk(otherKey(pair.get(0)), otherKey(pair.get(1))))));
  }

  private static String otherKey(ClusterKeys keys) {
    return "it has a different key from "
        + keys.file()
        + ": copy one director's file to all, and reload";
  }

  @Test
  void aConnectionEndsWithItsKey() throws Exception {
    List<Boolean> accepted = new ArrayList<>();
    Talk talk =
        Talk.between(
            plain -> {
              SSLSocket tls = old.client(plain);
              accepted.addAll(List.of(old.accepts(tls), both.accepts(tls), fresh.accepts(tls)));
              return tls;
            },
            both::server);
    assertThat(talk).isEqualTo(Talk.GOOD);
    assertThat(accepted).containsExactly(true, true, false);
  }

  @Test
  void aProgramThatDoesNotSpeakTls() throws Exception {
    Talk.End web =
        plain -> {
          plain
              .getOutputStream()
              .write("GET / HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
          plain.getInputStream().readAllBytes();
          throw new IOException("done");
        };
    String words = "it does not speak TLS 1.3 as directors do: is another program on its port?";
    assertThat(Talk.between(web, old::server).server()).isEqualTo(words);
    assertThat(Talk.between(old::client, web).client()).isEqualTo(words);
  }

  @Test
  void foreignTlsClientsAreRefused() throws Exception {
    assertThat(stranger("TLSv1.2", List.of(), null))
        .isEqualTo("it does not speak TLS 1.3 as directors do: is another program on its port?");
    assertThat(stranger("TLSv1.3", List.of(), null))
        .isEqualTo("it is not a director: it does not request a key");
  }

  @Test
  void toKnowTheNameOfAKeyIsNotToHaveIt() throws Exception {
    List<SNIServerName> names = SniKeyIds.encode(old.keys());
    assertThat(stranger("TLSv1.3", names, null))
        .startsWith("the TLS handshake with it failed")
        .contains("certificate");
    assertThat(stranger("TLSv1.3", names, foreign.file())).isEqualTo(otherKey(old));
  }

  /**
   * The reason that a director gives for refusing a client that trusts everybody.
   *
   * @param store where the client's own key is; null: it has none
   */
  private static String stranger(String protocol, List<SNIServerName> names, @Nullable Path store)
      throws Exception {
    SSLContext context = SSLContext.getInstance(protocol);
    KeyManager[] own = null;
    if (store != null) {
      char[] password = KeyFile.PASSWORD.toCharArray();
      var factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      factory.init(KeyStore.getInstance(store.toFile(), password), password);
      own = factory.getKeyManagers();
    }
    context.init(own, new TrustManager[] {new Trusting()}, null);
    Talk.End client =
        plain -> {
          SSLSocketFactory factory = context.getSocketFactory();
          var tls = (SSLSocket) factory.createSocket(plain, "127.0.0.1", plain.getPort(), true);
          SSLParameters parameters = tls.getSSLParameters();
          parameters.setProtocols(new String[] {protocol});
          parameters.setServerNames(names);
          tls.setSSLParameters(parameters);
          tls.startHandshake();
          return tls;
        };
    return Talk.between(client, old::server).server();
  }

  @Test
  void handlesClientsThatCloseOrStaySilent() throws Exception {
    Talk.End gone =
        plain -> {
          plain.close();
          throw new IOException("done");
        };
    assertThat(Talk.between(gone, old::server).server())
        .isEqualTo("it closed the connection during the TLS handshake");
    assertThat(Talk.between(old::client, gone).client())
        .isEqualTo("it closed the connection during the TLS handshake");
    Talk.End mute =
        plain -> {
          plain.getInputStream().readAllBytes();
          throw new IOException("done");
        };
    long began = System.nanoTime();
    assertThat(Talk.between(old::client, mute).client())
        .isEqualTo("it did not finish the TLS handshake within 3 s");
    assertThat(Talk.between(mute, old::server).server())
        .isEqualTo("it did not finish the TLS handshake within 3 s");
    assertThat(System.nanoTime() - began).isGreaterThan(5_900_000_000L);
  }

  @Test
  void aTricklingClientGetsNoExtraTime() throws Exception {
    Talk.End slow =
        plain -> {
          byte[] begin = {22, 3, 1, 2, 0, 1, 0, 1, (byte) 252, 3, 3};
          try {
            for (int i = 0; i < 100; i++) {
              plain.getOutputStream().write(i < begin.length ? begin[i] : 0);
              var _ = new CountDownLatch(1).await(200, TimeUnit.MILLISECONDS);
            }
          } catch (InterruptedException e) {
            throw new IOException(e);
          }
          throw new IOException("he had all the time of the world");
        };
    Talk talk = Talk.between(slow, old::server);
    assertThat(talk.server()).isEqualTo("it did not finish the TLS handshake within 3 s");
    assertThat(talk.client()).doesNotContain("all the time");
  }

  @Test
  void certificateDatesAreIgnored() throws Exception {
    Path file = folder.resolve("expired.key");
    Process keytool =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-J-XX:TieredStopAtLevel=1",
                "-genkeypair",
                "-alias",
                "1",
                "-keyalg",
                "EC",
                "-dname",
                "CN=x",
                "-startdate",
                "2001/01/01 00:00:00",
                "-validity",
                "1",
                "-storetype",
                "PKCS12",
                "-storepass",
                KeyFile.PASSWORD,
                "-keystore",
                file.toString())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("keytool.log").toFile())
            .start();
    assertThat(keytool.waitFor()).as(Files.readString(folder.resolve("keytool.log"))).isZero();
    ClusterKeys expired = ClusterKeys.read(file);
    assertThat(expired.keys().getFirst().certificate().getNotAfter()).isBefore("2002-01-01");
    assertThat(Talk.between(expired::client, expired::server)).isEqualTo(Talk.GOOD);
  }

  @Test
  void onlyStrongCipherSuitesAreUsed() throws Exception {
    var suite = new AtomicReference<String>();
    Talk talk =
        Talk.between(
            plain -> {
              SSLSocket tls = old.client(plain);
              suite.set(tls.getSession().getProtocol() + " " + tls.getSession().getCipherSuite());
              return tls;
            },
            old::server);
    assertThat(talk).isEqualTo(Talk.GOOD);
    assertThat(suite).hasValue("TLSv1.3 TLS_AES_256_GCM_SHA384");
  }

  private static final class Trusting extends X509ExtendedTrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] c, String t, Socket s) {}

    @Override
    public void checkServerTrusted(X509Certificate[] c, String t, Socket s) {}

    @Override
    public void checkClientTrusted(X509Certificate[] c, String t, SSLEngine e) {}

    @Override
    public void checkServerTrusted(X509Certificate[] c, String t, SSLEngine e) {}

    @Override
    public void checkClientTrusted(X509Certificate[] c, String t) {}

    @Override
    public void checkServerTrusted(X509Certificate[] c, String t) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
