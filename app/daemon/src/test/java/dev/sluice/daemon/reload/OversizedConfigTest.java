package dev.sluice.daemon.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.rollout.Revision;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigFile;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.LoadResult;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.linux.testing.CappedJvm;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Configurations above the limits, in a small heap. */
@Tag("rest")
class OversizedConfigTest {
  private static final String SERVICE =
      "virtual_server 192.0.2.10 %d {\nlb_algo rr\nlb_kind DR\nprotocol TCP\n%s}\n";
  private static final String WEB = SERVICE.formatted(80, "real_server 192.0.2.21 80 { }\n");
  private static final String CLUSTER = "cluster {\ndirector lb1 192.0.2.11\n}\n";

  @TempDir Path folder;

  @Test
  void aReloadRefusesEachAndAStartSkipsOnlyItsFile() throws Exception {
    String heap = "fit into the memory for sluice (a Java heap of 9";
    assertThat(CappedJvm.run(96, Attempts.class, folder.toString()).lines())
        .satisfiesExactly(
            core -> assertThat(core).contains("1024.0 MB, and a file may have 64 MB", "; 1 left"),
            log -> assertThat(log).contains("holds 5 MB of files", "; 1 left"),
            services -> assertThat(services).contains("what it defines", heap, "; 1 left"),
            addresses -> assertThat(addresses).contains("what it defines", heap, "; 1 left"),
            variables -> assertThat(variables).contains("what it defines", heap, "; 1 left"),
            group -> assertThat(group).contains("1600000 servers in all", heap, "; 1 left"),
            hidden -> assertThat(hidden).contains("more than 1000000 times", "; 1 left"),
            binary -> assertThat(binary).contains("a NUL byte", "; 1 left"),
            fits -> assertThat(fits).isEqualTo("null; 2001 left"));
  }

  /** Includes one large file after the other, and prints the refusal and the services left. */
  static final class Attempts {
    public static void main(String[] arguments) throws IOException {
      Path main = Files.writeString(Path.of(arguments[0], "main.conf"), "include part\n" + WEB);
      Path part = main.resolveSibling("part");
      for (long size : new long[] {1L << 30, 60L << 20}) {
        resize(part, size);
        print(main);
      }
      String server = "real_server 192.0.2.%d {\nTCP_CHECK { }\n}\n";
      List<Supplier<String>> texts =
          List.of(
              () -> repeat(15_000, i -> SERVICE.formatted(1000 + i, server.formatted(21))),
              () -> "static_ipaddress {\n~SEQ(i, 1, 900000) 2001:db8::1 dev lo\n}\n",
              () -> repeat(300_000, i -> "$V" + i + "=1\n"),
              () ->
                  """
                  virtual_server_group g {
                  ~SEQ(p, 1000, 16999) 192.0.2.10 $p
                  }
                  virtual_server group g {
                  ~SEQ(i, 1, 100) real_server 10.0.0.$i { }
                  }
                  """,
              () -> "no keyword\n".repeat(20_000) + "~SEQ(i, 1, 1000000000) x\n",
              () -> "\0\n".repeat(300_000),
              () ->
                  repeat(
                      2_000,
                      i -> SERVICE.formatted(1000 + i, repeat(2, j -> server.formatted(21 + j)))));
      for (Supplier<String> text : texts) {
        Files.writeString(part, text.get());
        print(main);
      }
    }

    private static void print(Path main) {
      LoadResult loaded = ConfigLoader.load(main, ConfigEnvironment.ofThisHost());
      Revision.Text _ = ConfigTextDigest.of(loaded.text().checksums());
      assertThat(loaded.verdict().startable()).isTrue();
      int left = loaded.configuration().virtualServers().size();
      System.out.println(BrokenConfigReloadGuard.checkStructure(loaded) + "; " + left + " left");
    }
  }

  private static String repeat(int count, IntFunction<String> text) {
    var all = new StringBuilder();
    IntStream.range(0, count).mapToObj(text).forEach(all::append);
    return all.toString();
  }

  private static void resize(Path file, long bytes) throws IOException {
    try (var sparse = new RandomAccessFile(file.toFile(), "rw")) {
      sparse.setLength(bytes);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void onlyAClusterStartsWithItsLastAcceptedFiles(boolean cluster) throws IOException {
    Path part = Files.writeString(folder.resolve("web.conf"), WEB);
    Path main = folder.resolve("sluice.conf");
    Files.writeString(main, (cluster ? CLUSTER : "") + "include web.conf\n");
    var runtime = RuntimeDir.of(Files.createDirectory(folder.resolve("run")).toString(), Map.of());
    RunOptions options = RunOptions.of(main, runtime);
    var source = new ConfigFile(main);
    new AcceptedConfigRecorder(runtime, Runnable::run)
        .onAccepted(main, DaemonNamespace.load(options, source), "first");
    resize(part, 1L << 30);

    LoadResult installed = DaemonNamespace.load(options, source);
    assertThat(installed.text().checksums()).containsOnlyKeys(main);
    DaemonNamespace.Entered started =
        RefusedFileFallback.choose(options, new DaemonNamespace(null, source), installed);
    LoadResult active = started.configuration();
    Revision.Text _ = ConfigTextDigest.of(active.text().checksums());
    assertThat(active.configuration().virtualServers()).hasSize(cluster ? 1 : 0);
    assertThat(
            cluster
                ? started.refusal().sentence()
                : ConfigFileProblems.of(active, "x").getFirst().sentence())
        .contains("web.conf: it has 1024.0 MB");
  }
}
