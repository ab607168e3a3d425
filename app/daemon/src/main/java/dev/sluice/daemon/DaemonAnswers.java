package dev.sluice.daemon;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.control.CurrentNetns;
import dev.sluice.api.event.EventQuestion;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.StopAnswer;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.api.request.Request;
import dev.sluice.api.trace.TraceQuestion;
import dev.sluice.api.trace.WhichQuestion;
import dev.sluice.daemon.loop.BusyException;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.reload.AddressWait;
import dev.sluice.daemon.reload.GenerationGuard;
import dev.sluice.daemon.reload.Reloader;
import dev.sluice.daemon.reload.Restoration;
import dev.sluice.diagnose.symptom.VipProbes;
import dev.sluice.director.port.Order;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Answers what the daemon is asked: orders wait for their turn, the rest goes to the engine. */
final class DaemonAnswers implements DaemonApi {
  private final Orders orders;
  private final CommandTexts texts;
  private final RuntimeDir runtimeDir;
  private final Restoration restoration;
  private final RunOptions options;
  private final AddressWait addressWait;
  private final GenerationGuard guard = new GenerationGuard(() -> inspect(Reloader::generation));

  /** The network namespace that the daemon forwards in, by the kernel's word; null: unknown. */
  private volatile @Nullable String home;

  /** Null: the daemon starts. */
  private volatile @Nullable EngineAnswers engine;

  DaemonAnswers(Orders orders, CommandTexts texts, RunOptions options, AddressWait addressWait) {
    this.addressWait = addressWait;
    this.orders = orders;
    this.texts = texts;
    this.options = options;
    this.runtimeDir = options.runtimeDir();
    this.restoration = new Restoration(this, runtimeDir, options.configFile());
  }

  /** The daemon has started; by the thread that started it, which is where it forwards. */
  void started(EngineAnswers running) {
    home = CurrentNetns.word();
    engine = running;
  }

  @Override
  public Answer answer(Request request, @Nullable String network) {
    EngineAnswers running = engine;
    if (running != null && showsRates(request)) {
      running.parts.sync.fetchTraffic();
    }
    return answerAlone(request, network);
  }

  private static boolean showsRates(Request request) {
    return switch (request) {
      case Request.Status(@Nullable String name) -> !"".equals(name);
      case Request.Why(String kind, String _) -> kind.equals("service") || kind.equals("vip");
      case Request.Text(List<String> words) -> !words.contains("ipvsadm");
      case Request.Overview _ -> true;
      default -> false;
    };
  }

  @Override
  public Answer answerAlone(Request request, @Nullable String network) {
    String waiting = addressWait.reason();
    if (waiting != null && !(request instanceof Request.Stop)) {
      return Answer.of(new Failure(waiting));
    }
    boolean queued = request instanceof Request.Order || request instanceof Request.Guarded;
    String elsewhere = queued ? elsewhere(network) : null;
    if (elsewhere != null) {
      return Answer.of(new Failure(elsewhere));
    }
    return switch (request) {
      case Request.Guarded(var command, boolean dryRun, @Nullable Long generation) -> {
        Supplier<Answer> run = () -> dryRun ? dryRun(command) : answer(command, network);
        yield generation == null ? run.get() : guard.ifActive(generation, run);
      }
      case Request.ChangeServices(ServiceChanges changes) when changes.generation() != null ->
          guard.exclusively(() -> asked(network, e -> Answer.of(e.change(changes))));
      case Request.Reload(boolean force) -> {
        var order = new LifeOrder.Reload(force);
        orders.add(order);
        yield Answer.of(order.result().join().answer());
      }
      case Request.Diff(@Nullable Candidate candidate) -> {
        var order = new LifeOrder.Diff(candidate, new CompletableFuture<>());
        orders.add(order);
        yield Answer.of(order.result().join());
      }
      case Request.Apply(Candidate candidate, int seconds, boolean force) -> {
        var order =
            new LifeOrder.Apply(
                candidate, Duration.ofSeconds(seconds), force, new CompletableFuture<>());
        orders.add(order);
        yield Answer.of(order.result().join().answer());
      }
      case Request.Rollback _ -> {
        var order = new LifeOrder.Rollback(new CompletableFuture<>());
        orders.add(order);
        yield Answer.of(order.result().join().answer());
      }
      case Request.Restore _ -> Answer.of(restoration.run());
      case Request.ListFiles _ -> inspect(Reloader::files);
      case Request.Preview(Candidate candidate, boolean force) ->
          inspect(
              r -> r.rollout().of(candidate, force, force ? null : options.conflictingDaemon()));
      case Request.Stop _ ->
          Answer.of(new StopAnswer(ProcessHandle.current().pid()))
              .followedBy(() -> orders.add(new LifeOrder.Stop()));
      case Request.Status(@Nullable String name) -> asked(network, e -> Answer.of(e.status(name)));
      case Request.Why(String kind, String name) ->
          asked(network, e -> Answer.of(e.why(kind, name)));
      case Request.Overview(@Nullable Long since) ->
          asked(network, e -> Answer.of(e.overview(since)));
      case Request.History(@Nullable String service) -> asked(network, e -> e.history(service));
      case Request.Traffic(int seconds) -> asked(network, e -> Answer.of(e.traffic(seconds)));
      case Request.ShowConfiguration(@Nullable String search) ->
          asked(network, e -> Answer.of(e.configuration(search)));
      case Request.Text(List<String> command) -> asked(network, e -> text(command, e));
      case Request.Metrics _ -> asked(network, e -> Answer.ofText(out -> e.metrics(false, out)));
      case Request.ExporterMetrics _ ->
          asked(network, e -> Answer.ofText(out -> e.metrics(true, out)));
      case Request.Services(@Nullable IpvsKey only) ->
          asked(network, e -> Answer.of(e.services(only, false)));
      case Request.Templates(@Nullable IpvsKey only) ->
          asked(network, e -> Answer.of(e.services(only, true)));
      case Request.ProbeVips(var probes) ->
          asked(network, _ -> Answer.of(VipProbes.send(probes, inspect(r -> r.rollout().vips()))));
      case Request.Revise revise ->
          asked(network, e -> Answer.of(e.parts.revisions.revise(revise.rollout())));
      case Request.DiffPeers _ -> asked(network, e -> Answer.of(e.drift()));
      case Request.Connections _ -> asked(network, e -> Answer.of(e.connections()));
      case Request.Change(var changes) -> asked(network, e -> Answer.of(e.ipvsChange(changes)));
      case Request.ChangeServices(ServiceChanges changes) ->
          asked(network, e -> Answer.of(e.change(changes)));
      case Request.Blocks _ -> asked(network, e -> Answer.of(e.blocks()));
      case Request.Switchover(SwitchoverOrder order) ->
          asked(network, e -> e.move(new Order.Switchover(order, false)));
      case Request.Director(DirectorOrder order) ->
          asked(network, e -> e.move(new Order.DrainDirector(order)));
      case Request.Site(String name, DirectorOrder order) ->
          asked(network, e -> e.move(new Order.DrainSite(name, order)));
      case Request.Wait(ServerWait wait) -> asked(network, e -> e.await(wait));
      case Request.Trace(TraceQuestion question) ->
          asked(network, e -> new PacketAnswers(e).trace(question));
      case Request.FollowLog question ->
          asked(network, e -> e.parts.connectionLog.answer(question));
      case Request.Which(WhichQuestion question) ->
          asked(network, e -> new PacketAnswers(e).which(question));
      case Request.Events(EventQuestion question) ->
          asked(network, e -> Answer.of(e.events(question)));
    };
  }

  /** What a command would answer. */
  private Answer dryRun(Request.Guardable command) {
    return switch (command) {
      case Request.Reload(boolean force) -> dryRun(null, force);
      case Request.Apply apply -> dryRun(apply.candidate(), apply.force());
      case Request.Rollback _ -> Answer.of(inspect(Reloader::dryRunRollback));
      // It writes the file only after a trial has begun, and in a dry run none does.
      case Request.Restore _ ->
          Answer.of(
              new Restoration(
                      (step, _) -> dryRun((Request.Guardable) step),
                      runtimeDir,
                      options.configFile())
                  .run());
      case Request.Switchover(SwitchoverOrder order) ->
          asked(null, e -> e.move(new Order.Switchover(order, true)));
      case Request.Director(DirectorOrder order) ->
          answer(new Request.Director(order.asDryRun()), null);
      case Request.Site(String name, DirectorOrder order) ->
          answer(new Request.Site(name, order.asDryRun()), null);
    };
  }

  private Answer dryRun(@Nullable Candidate candidate, boolean force) {
    return Answer.of(
        inspect(r -> r.dryRun(candidate, force, force ? null : options.conflictingDaemon())));
  }

  private <T> T inspect(Function<Reloader, T> question) {
    var order = new LifeOrder.Inspect<>(question, new CompletableFuture<T>());
    orders.add(order);
    return order.result().join();
  }

  private Answer text(List<String> command, EngineAnswers running) {
    CommandTexts.Text text = texts.of(command);
    return text == null
        ? Answer.of(Failure.unknownRequest("'text' for " + command))
        : Answer.ofText(out -> {
          var print = new PrintStream(new Unchecked(out), false, StandardCharsets.UTF_8);
          text.write(running, print);
          print.flush();
        });
  }

  /** Ends a text whose reader is gone; an {@link IOException} would only be noted. */
  private static final class Unchecked extends FilterOutputStream {
    Unchecked(OutputStream out) {
      super(out);
    }

    @Override
    public void write(byte[] bytes, int from, int length) {
      try {
        out.write(bytes, from, length);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** A request that needs the engine. */
  private interface Question {
    Answer put(EngineAnswers running);
  }

  private Answer asked(@Nullable String network, Question question) {
    EngineAnswers running = engine;
    if (running == null) {
      return Answer.of(new Failure("the daemon is still starting: try again"));
    }
    String elsewhere = elsewhere(network);
    if (elsewhere != null) {
      return Answer.of(new Failure(elsewhere));
    }
    try {
      return question.put(running);
    } catch (BusyException e) {
      return Answer.of(
          new Failure(
              orders.changesConfiguration()
                  ? "the daemon is loading another configuration: try again"
                  : "the daemon is busy: try again"));
    }
  }

  /**
   * Why this is not the daemon that a command means, which is in another network namespace.
   *
   * @param wanted null: any daemon will do
   * @return null: it is
   */
  private @Nullable String elsewhere(@Nullable String wanted) {
    String here = home;
    if (wanted == null || here == null || wanted.equals(here)) {
      return null;
    }
    long pid = ProcessHandle.current().pid();
    return "the daemon of "
        + runtimeDir.directory()
        + " (pid "
        + pid
        + ") forwards in the network namespace "
        + CurrentNetns.name(here)
        + ", and this command runs in "
        + CurrentNetns.name(wanted)
        + ". To use a separate daemon in this namespace, give that daemon and this command another directory:"
        + " --runtime-dir DIR. To change that daemon's table anyway: --runtime-dir "
        + runtimeDir.directory();
  }
}
