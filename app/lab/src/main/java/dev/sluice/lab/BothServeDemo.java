package dev.sluice.lab;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The second way of {@code sluice demo nginx}: the two directors are also the real servers, so both
 * proxies work, and a machine is taken out without a broken connection.
 */
final class BothServeDemo {
  static final int STEPS = 3;

  private static final String VIP = DemoNetwork.VIP;
  private static final int DOWNLOADS = 10;
  private static final Duration DEADLINE = Duration.ofMinutes(2);

  private final Lab lab;
  private final DemoOutput output;
  private final Director first;
  private final Nginx firstProxy;
  private final Probe probe;
  private final Downloads downloads;

  /** Starts the clients, when both directors run the file and both proxies are up. */
  BothServeDemo(Lab lab, DemoOutput output, Host client, Director first, Nginx firstProxy) {
    this.lab = lab;
    this.output = output;
    this.first = first;
    this.firstProxy = firstProxy;
    this.probe = Probe.start(client, new Probe.Plan(VIP, 80, "/", 20, 5_000, 0));
    this.downloads = Downloads.start(client, VIP, 80, DOWNLOADS);
    output.traffic(probe);
  }

  /** Runs the steps. */
  void run() {
    output.step(lab, "Both proxies serve requests and see the client's address", this::bothServe);
    output.step(lab, "director1 is drained and shut down", this::takeOut);
    output.step(lab, "director1 is started and undrained", this::bringBack);
    output.stopTraffic();
    downloads.kill();
  }

  private String bothServe() {
    int logged = firstProxy.accessLog().size();
    output.watch(DOWNLOADS + " downloads", () -> downloads.running() == DOWNLOADS);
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
    return noneFailed();
  }

  private String takeOut() {
    command("drain");
    firstProxy.process().kill();
    first.process().terminate(DEADLINE);
    output.note("director1's nginx and sluice are stopped");
    probe.awaitAnswers(50, DEADLINE);
    return noneFailed();
  }

  private String bringBack() {
    firstProxy.restart();
    first.start().awaitOutput("status", "DRAINED");
    output.note("director1's nginx and sluice are running again, and it is still drained");
    command("undrain");
    awaitBothProxies();
    return noneFailed();
  }

  private void command(String verb) {
    output.note("director1$ sluice " + verb + " machine");
    output.say(first.verb(verb, "machine").orThrow().indent(13));
  }

  /** The web servers see a proxy as their client. */
  private void awaitBothProxies() {
    long since = System.nanoTime();
    output.watch(
        "an answer from each proxy",
        () ->
            probe.samples(since).stream()
                .map(Probe.Sample::detail)
                .collect(Collectors.toSet())
                .containsAll(List.of(DemoNetwork.DIRECTOR1, DemoNetwork.DIRECTOR2)));
    output.note("requests pass through the nginx of both machines");
  }

  private String noneFailed() {
    List<Downloads.Download> ended = downloads.awaitOutcomes();
    List<Downloads.Download> failed = ended.stream().filter(Downloads.Download::failed).toList();
    String text = "%d of %d downloads failed".formatted(failed.size(), ended.size());
    if (!failed.isEmpty()) {
      throw new LabException(
          text
              + " ("
              + Probe.countByCause(failed.stream().map(Downloads.Download::failure).toList())
              + ")");
    }
    return DemoOutput.noneFailed(output.outcomes()) + "; " + text;
  }
}
