package dev.sluice.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.check.Checker;
import dev.sluice.linux.testing.RequiredProgram;
import dev.sluice.linux.testing.TestNet;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * {@code MYSQL_CHECK} without a user and a MariaDB whose only account is another user's: MariaDB
 * treats unknown users like that account. It counts broken log-ins for other addresses than those
 * of the loopback, and only for clients that it finds a name of.
 */
@Tag("netns")
@Tag("rest")
@Timeout(180)
class MariadbGuestTest {
  private static final InetAddress ADDRESS = InetAddress.ofLiteral("10.97.0.1");
  private static final int PORT = 3306;

  private final List<Process> started = new ArrayList<>();
  @AutoClose private TestNet net;
  private String host;
  private Path names;
  private @Nullable Path data;

  @BeforeEach
  void serve() throws Exception {
    net = new TestNet();
    RequiredProgram.find("mariadbd", "mariadb-server");
    host = net.namespace("h");
    names = Path.of("/etc/netns", host);
    Path dir = Files.createTempDirectory("slc-my");
    data = dir;
    Files.createDirectories(names);
    Files.writeString(names.resolve("hosts"), "127.0.0.1 localhost\n10.97.0.1 director.test\n");
    Files.writeString(names.resolve("resolv.conf"), "");
    TestNet.all(host, "address add 10.97.0.1/32 dev lo");
    run("chown", "mysql", dir.toString());
    run(Mariadb.install(dir));
    Files.writeString(
        dir.resolve("init"),
        """
        INSTALL SONAME 'auth_ed25519';
        CREATE USER shop IDENTIFIED VIA ed25519 USING PASSWORD('secret');
        DELETE FROM mysql.global_priv WHERE User != 'shop';
        FLUSH PRIVILEGES;
        """);
    List<String> command = new ArrayList<>(List.of("ip", "netns", "exec", host));
    Collections.addAll(
        command,
        Mariadb.serve(dir, "10.97.0.1", PORT, "--max-connect-errors=3", "--max-password-errors=1"));
    Process _ = start(command.toArray(String[]::new));
  }

  @AfterEach
  void end() throws Exception {
    for (Process p : started) {
      p.destroyForcibly().waitFor();
    }
    if (data != null) {
      run("rm", "-rf", data.toString(), names.toString());
    }
  }

  private Process start(String... command) throws Exception {
    Process p =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    started.add(p);
    return p;
  }

  private void run(String... command) throws Exception {
    Process p = start(command);
    assertThat(p.waitFor(90, TimeUnit.SECONDS)).as(String.join(" ", command)).isTrue();
    assertThat(p.exitValue()).as(String.join(" ", command)).isZero();
  }

  private static CheckTarget target(int number, @Nullable String user) {
    var to = new Checker.Connection(ADDRESS, PORT, null, 0, null, 0, Duration.ofSeconds(20));
    return new CheckTarget(
        Checks.id(number, 0),
        new Checker.Greeting(
            Checker.Application.MYSQL, to, false, null, user, null, null, Checks.quick(), null));
  }

  @Test
  void aGuestIsNoBrokenConnection() throws Exception {
    var recorder = new Recorder();
    try (CheckEngine engine = TestNet.in(host, () -> CheckEngine.start(recorder))) {
      engine.apply(List.of(target(1, null)));
      CheckResult up = recorder.await(r -> r.outcome() != null && r.outcome().passed());
      assertThat(up.evidence()).contains("is up, but refuses the user sluice: 1045");
      long runs = engine.snapshot().getFirst().runs();
      recorder.await(_ -> engine.snapshot().getFirst().runs() > runs + 10);
      assertThat(engine.snapshot().getFirst().last().evidence()).contains("1045");

      // The account that stands for the guest has had too many wrong passwords.
      engine.apply(List.of(target(2, "shop")));
      recorder.await(r -> r.evidence().contains("4150"));
      recorder.forget();
      engine.apply(List.of(target(3, null)));
      assertThat(recorder.await(r -> r.id().port() == 3 && r.outcome() != null))
          .satisfies(
              r -> assertThat(r.up()).isTrue(),
              r -> assertThat(r.evidence()).matches(".*refuses the user sluice: (4150|1129) .*"));
    }
  }
}
