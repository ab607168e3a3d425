package dev.sluice.lab;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The last three steps of {@code sluice demo nginx}, in which the two directors are also the real
 * servers, so that the nginx on each of them serves requests. One director is drained, shut down
 * and brought back, and no request or download may fail. {@link NginxFailoverDemo} runs the steps
 * on the demo's thread.
 */
final class ActiveActiveProxyDemo {
  static final int STEPS = 3;

  private static final String VIP = DemoNetwork.VIP;
  private static final int DOWNLOADS = 10;
  private static final Duration DEADLINE = Duration.ofMinutes(2);

  private final Lab lab;
  private final DemoStepRunner output;
  private final LabDirector first;
  private final LabNginx firstProxy;
  private final HttpTrafficProbe probe;
  private final DownloadClients downloads;

  /**
   * Starts the clients. Both directors must already run the configuration, and both proxies must be
   * up.
   */
  ActiveActiveProxyDemo(
      Lab lab, DemoStepRunner output, LabHost client, LabDirector first, LabNginx firstProxy) {
    this.lab = lab;
    this.output = output;
    this.first = first;
    this.firstProxy = firstProxy;
    this.probe =
        HttpTrafficProbe.start(client, new HttpTrafficProbe.Plan(VIP, 80, "/", 20, 5_000, 0));
    this.downloads = DownloadClients.start(client, VIP, 80, DOWNLOADS);
    output.traffic(probe);
  }

  /** Runs the three steps, and then stops the clients. */
  void run() {
    output.step(lab, "Both proxies serve requests and see the client's address", this::bothServe);
    output.step(lab, "director1 is drained and shut down", this::drainAndStop);
    output.step(lab, "director1 is started and undrained", this::startAndUndrain);
    output.stopTraffic();
    downloads.kill();
  }

  private String bothServe() {
    int logged = firstProxy.accessLog().size();
    output.awaitShowingTraffic(DOWNLOADS + " downloads", () -> downloads.running() == DOWNLOADS);
    awaitBothProxies();
    Set<String> clients =
        firstProxy.accessLog().stream()
            .skip(logged)
            .map(line -> line.split(" ", 2)[0])
            .collect(Collectors.toSet());
    if (!clients.equals(Set.of(DemoNetwork.CLIENT))) {
      throw new LabException("director1's nginx has logged other clients: " + clients);
    }
    output.note("director1's nginx logs the client as " + DemoNetwork.CLIENT);
    return requireNoFailures();
  }

  private String drainAndStop() {
    command("drain");
    firstProxy.process().kill();
    first.process().terminate(DEADLINE);
    output.note("director1's nginx and sluice are stopped");
    probe.awaitResponses(50, DEADLINE);
    return requireNoFailures();
  }

  private String startAndUndrain() {
    firstProxy.restart();
    first.start().awaitOutput("status", "DRAINED");
    output.note("director1's nginx and sluice are running again, and it is still drained");
    command("undrain");
    awaitBothProxies();
    return requireNoFailures();
  }

  private void command(String subcommand) {
    output.note("director1$ sluice " + subcommand + " machine");
    output.print(first.runCommand(subcommand, "machine").orThrow().indent(13));
  }

  /**
   * Waits until requests have passed through both proxies. The web servers report the address of
   * the proxy as their client.
   */
  private void awaitBothProxies() {
    long since = System.nanoTime();
    output.awaitShowingTraffic(
        "an answer from each proxy",
        () ->
            probe.samples(since).stream()
                .map(HttpTrafficProbe.Sample::detail)
                .collect(Collectors.toSet())
                .containsAll(List.of(DemoNetwork.DIRECTOR1, DemoNetwork.DIRECTOR2)));
    output.note("requests pass through the nginx of both machines");
  }

  private String requireNoFailures() {
    List<DownloadClients.Download> ended = downloads.awaitOutcomes();
    List<DownloadClients.Download> failed =
        ended.stream().filter(DownloadClients.Download::failed).toList();
    String text = "%d of %d downloads failed".formatted(failed.size(), ended.size());
    if (!failed.isEmpty()) {
      throw new LabException(
          text
              + " ("
              + HttpTrafficProbe.countByCause(
                  failed.stream().map(DownloadClients.Download::failure).toList())
              + ")");
    }
    return DemoStepRunner.requireNoFailures(output.outcomes()) + "; " + text;
  }
}
