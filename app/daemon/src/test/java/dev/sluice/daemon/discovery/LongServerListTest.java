package dev.sluice.daemon.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.Problem;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.discovery.ServerHealth;
import dev.sluice.linux.testing.CappedJvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Lists that are too long for the services that share them, in a small heap. */
@Tag("rest")
class LongServerListTest {
  @TempDir Path folder;

  @Test
  void aListThatDoesNotFitIsRefusedAndTheOthersStay() throws Exception {
    assertThat(CappedJvm.run(208, Attempts.class, folder.toString()))
        .containsSubsequence(
            "it lists 16000 servers for 20 services",
            "they may have 131071; its last 2 servers stay",
            "grown: 40",
            "shared: 32000",
            "some services do not use it",
            "more services: 32000",
            "restarted: 32000",
            "many files: 32000");
  }

  /** Drives the discovery as the core thread does, and prints the numbers of servers. */
  static final class Attempts {
    private static final BlockingQueue<Runnable> CORE = new LinkedBlockingQueue<>();

    private final ServerDiscoveryService discovery;
    private ServicePlan running = ServicePlan.empty();

    private Attempts(Path state) {
      discovery =
          new ServerDiscoveryService(
              state, CORE::add, _ -> {}, _ -> ServerHealth.UNKNOWN, () -> {});
    }

    public static void main(String[] arguments) throws Exception {
      Path folder = Path.of(arguments[0]);
      Path list = write(folder.resolve("list"), 2);
      var first = new Attempts(folder);
      first.configure(Collections.nCopies(20, list));
      first.await(() -> first.servers() == 40);
      Path _ = write(list, 16_000);
      first.await(() -> !first.discovery.problems().isEmpty());
      first.print("grown");
      first.configure(Collections.nCopies(2, list));
      first.await(() -> first.servers() > 4);
      first.print("shared");
      first.configure(Collections.nCopies(2000, list));
      first.print("more services");
      first.discovery.stop();

      var second = new Attempts(folder);
      second.configure(Collections.nCopies(20, list));
      second.print("restarted");
      List<Path> links = new ArrayList<>();
      for (int i = 0; i < 70; i++) {
        links.add(Files.createSymbolicLink(folder.resolve("link" + i), list));
      }
      second.configure(List.of());
      assertThat(second.servers()).isZero();
      second.configure(links);
      second.await(() -> second.discovery.problems().size() == 68 && second.servers() == 32_000);
      System.out.println("many files: " + second.servers());
    }

    private static Path write(Path file, int servers) throws IOException {
      List<String> lines =
          IntStream.range(0, servers)
              .mapToObj(i -> "198.18." + i / 250 + "." + (1 + i % 250))
              .toList();
      return Files.move(
          Files.write(file.resolveSibling("new"), lines), file, StandardCopyOption.ATOMIC_MOVE);
    }

    private void configure(List<Path> lists) {
      var text = new StringBuilder();
      for (int i = 0; i < lists.size(); i++) {
        text.append(
            "virtual_server 192.0.2.10 %d {\nlb_kind DR\nreal_server file %s interval %s {\n}\n}\n"
                .formatted(
                    80 + i, lists.get(i), lists.getFirst().equals(lists.getLast()) ? "0.1" : "60"));
      }
      var loaded = ConfigLoader.parse("x", text.toString(), ConfigEnvironment.ofThisHost());
      discovery.configure(ServicePlan.of(loaded.configuration(), false, true));
    }

    private int servers() {
      running = running.withPools(discovery.services(running));
      return running.pools().values().stream().mapToInt(s -> s.realServers().size()).sum();
    }

    private void await(BooleanSupplier condition) throws InterruptedException {
      while (!condition.getAsBoolean()) {
        Optional.ofNullable(CORE.poll(50, TimeUnit.MILLISECONDS)).ifPresent(Runnable::run);
      }
    }

    private void print(String step) {
      int servers = servers();
      List<String> problems = discovery.problems().stream().map(Problem::sentence).toList();
      System.out.println(problems + "\n" + step + ": " + servers);
    }
  }
}
