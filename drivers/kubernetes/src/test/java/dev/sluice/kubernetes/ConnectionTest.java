package dev.sluice.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.sluice.config.model.service.Kubernetes;
import dev.sluice.discovery.kubernetes.HostNetwork;
import dev.sluice.discovery.kubernetes.KubernetesAddressPolicy;
import dev.sluice.discovery.kubernetes.KubernetesObjectCache;
import dev.sluice.discovery.kubernetes.KubernetesWatcher;
import dev.sluice.linux.HeapLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Credentials and watches, against a {@link FakeApiServer}. */
class ConnectionTest {
  private static final String TLS =
      "certificate-authority: tls.crt, tls-server-name: api.example.com";
  private static final String EXEC =
      "exec: {apiVersion: client.authentication.k8s.io/v1, command: sh, args: [%s/plugin]}";

  @TempDir Path folder;
  private FakeApiServer server;
  private long nanos;
  private final Fabric8Api api = new Fabric8Api(() -> nanos);
  private final KubernetesObjectCache mirror =
      new KubernetesObjectCache(HeapLimit.OF_PROCESS, () -> {});

  @BeforeEach
  void start() throws Exception {
    server = new FakeApiServer(folder);
    Files.writeString(folder.resolve("token"), "secret\r\n");
    Files.writeString(folder.resolve("empty"), "\n");
    Files.writeString(
        folder.resolve("plugin"),
        """
        echo "a newer version is available" >&2
        test -n "$KUBERNETES_EXEC_INFO" &&
          echo '{"status":{"token":"secret","expirationTimestamp":"2999-01-01T00:00:00Z"}}'
        """);
  }

  @AfterEach
  void stop() {
    api.close();
    server.close();
  }

  private Path kubeconfig(String cluster, String user) throws IOException {
    return Files.writeString(
        folder.resolve("kubeconfig"),
        """
        current-context: c
        contexts: [{name: c, context: {cluster: c, user: u}}]
        clusters: [{name: c, cluster: {server: "https://localhost:%d", %s}}]
        users: [{name: u, user: {%s}}]
        """
            .formatted(server.port(), cluster, user.replace("%s", folder.toString())));
  }

  private void connect(String cluster, String user) throws IOException {
    String _ = api.open(kubeconfig(cluster, user));
    api.listAndWatch(mirror);
    assertThat(api.verify()).isTrue();
  }

  private static void await(BooleanSupplier condition) {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    while (!condition.getAsBoolean()) {
      assertThat(end - System.nanoTime()).as("time left").isPositive();
      LockSupport.parkNanos(20_000_000);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "token: secret",
        "tokenFile: token",
        "token: old, tokenFile: token",
        EXEC,
        "client-certificate: tls.crt, client-key: tls.key"
      })
  void everyRequestHasTheCredentials(String user) throws IOException {
    connect(TLS, user);
    assertThat(server.callers)
        .containsExactly(user.startsWith("client") ? "CN=test" : "Bearer secret");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          tokn: secret                           | has no credentials
          tokenFile: missing                     | cannot read
          tokenFile: empty                       | is empty
          client-certificate: tls.crt            | no private key
          exec: {command: "false"}               | exit status 1
          exec: {command: ./missing}             | exec plugin ./missing failed
          exec: {command: echo, args: [secret]}  | printed no ExecCredential
          """)
  void withoutCredentialsNothingIsAsked(String user, String message) {
    assertThatIOException()
        .isThrownBy(() -> connect(TLS, user))
        .withMessageContaining(message)
        .withMessageNotContaining("secret");
    assertThat(server.callers).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "certificate-authority: tls.crt",
        "certificate-authority: tls.crt, tls-server-name: other.example.com",
        "tls-server-name: api.example.com"
      })
  void aServerWithAnotherNameOrAuthorityGetsNoToken(String cluster) {
    assertThatIOException().isThrownBy(() -> connect(cluster, "token: secret"));
    assertThat(server.callers).isEmpty();
  }

  @Test
  void verificationCanBeTurnedOff() throws IOException {
    connect("insecure-skip-tls-verify: true", "token: secret");
    assertThat(api.verify()).isTrue();
  }

  @Test
  void aRotatedOrExpiringTokenAsksForANewConnection() throws IOException {
    connect(TLS, "tokenFile: token");
    assertThat(api.verify()).isTrue();
    Files.writeString(folder.resolve("token"), "next");
    assertThat(api.verify()).isFalse();
    var file = new Kubeconfig(kubeconfig(TLS, EXEC));
    assertThat(file.isOutdated(Instant.parse("2998-12-31T23:59:00Z"))).isFalse();
    assertThat(file.isOutdated(Instant.parse("2998-12-31T23:59:55Z"))).isTrue();
  }

  @Test
  void anExpiredWatchIsFollowedByAList() throws IOException {
    connect(TLS, "token: secret");
    server.node = "n2";
    server.expireWatches();
    await(() -> mirror.snapshot().nodes().keySet().equals(Set.of("n2")));
  }

  @Test
  void aRefusedWatchNamesTheVerbAndTheListsAreUsed() throws IOException {
    server.nodeWatchCode = 403;
    try (KubernetesWatcher source = source()) {
      await(() ->
          String.valueOf(source.state().fault()).contains("lacks the verb 'watch' for nodes"));
      assertThat(source.state().connected()).isFalse();
      assertThat(source.cluster().nodes()).containsOnlyKeys("n1");
      server.nodeWatchCode = 200;
      await(() -> source.state().connected());
    }
  }

  @Test
  void aConnectionIsReplacedWithoutAGap() throws IOException {
    try (KubernetesWatcher source = source()) {
      await(() -> source.state().connected());
      KubernetesWatcher.State before = source.state();
      server.node = "n2";
      Files.move(
          Files.writeString(folder.resolve("next"), "next"),
          folder.resolve("token"),
          StandardCopyOption.ATOMIC_MOVE);
      await(() -> source.cluster().nodes().containsKey("n2"));
      assertThat(server.callers).contains("Bearer next");
      assertThat(source.state()).isEqualTo(before);
    }
  }

  private KubernetesWatcher source() throws IOException {
    var settings =
        new Kubernetes(
            kubeconfig(TLS, "tokenFile: token"),
            null,
            List.of(),
            "ours",
            false,
            Kubernetes.Method.DIRECT,
            "rr",
            List.of(),
            List.of(),
            Duration.ofSeconds(2),
            0,
            null);
    return KubernetesWatcher.start(
        new KubernetesAddressPolicy(settings, Set.of(), null, HostNetwork.UNKNOWN, null),
        null,
        Fabric8Api::new,
        _ -> Set.of(),
        () -> {});
  }

  @Test
  void aWatchThatIsRefusedLaterNamesTheVerb() throws IOException {
    connect(TLS, "token: secret");
    server.nodeWatchCode = 403;
    server.expireWatches();
    await(() ->
        String.valueOf(catchThrowable(api::verify)).contains("lacks the verb 'watch' for nodes"));
  }

  @Test
  void aSilentWatchIsReplaced() throws IOException {
    connect(TLS, "token: secret");
    assertThat(api.verify()).isTrue();
    nanos += TimeUnit.SECONDS.toNanos(150);
    assertThat(api.verify()).isFalse();
  }

  @Test
  void oneWithBookmarksIsReplacedAfterHalfAnHour() {
    var staleness = new WatchStalenessDetector(0);
    assertThat(
            IntStream.range(0, 60)
                .filter(minute ->
                    staleness.isStale("nodes", "v" + minute, TimeUnit.MINUTES.toNanos(minute)))
                .findFirst())
        .hasValue(30);
  }
}
