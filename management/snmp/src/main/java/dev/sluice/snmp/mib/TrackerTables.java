package dev.sluice.snmp.mib;

import dev.sluice.bfd.BfdState;
import dev.sluice.config.model.track.BfdInstance;
import dev.sluice.config.model.track.TrackFile;
import dev.sluice.config.model.track.TrackProcess;
import dev.sluice.config.model.track.TrackedInterface;
import dev.sluice.config.model.track.TrackedObject;
import dev.sluice.config.model.track.Tracking;
import dev.sluice.config.model.track.VrrpScript;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.snmp.agentx.Value;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import dev.sluice.vrrp.machine.ScriptHealth;
import dev.sluice.vrrp.machine.TrackerReading;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Scripts, files, processes and BFD sessions that are tracked, and who tracks them. */
final class TrackerTables {
  private TrackerTables() {}

  /** A line of a {@code track_*} block. */
  private record Line(String name, int weight, boolean reverse) {
    static List<Line> of(List<TrackedObject> objects) {
      return objects.stream().map(o -> new Line(o.name(), o.weight(), o.reverse())).toList();
    }
  }

  static List<Table<?>> tables() {
    return Stream.concat(lines().stream(), objects().stream()).toList();
  }

  private static List<Table<?>> lines() {
    return List.of(
        table(4, 1, TrackerTables::instances, TrackerTables::interfaceLines),
        table(5, 2, TrackerTables::instances, TrackerTables::scripts),
        table(12, 2, TrackerTables::instances, t -> Line.of(t.files())),
        table(17, 2, TrackerTables::instances, t -> Line.of(t.bfds())),
        table(20, 2, TrackerTables::instances, t -> Line.of(t.processes())),
        table(14, 1, TrackerTables::groups, TrackerTables::interfaceLines),
        table(15, 2, TrackerTables::groups, TrackerTables::scripts),
        table(16, 2, TrackerTables::groups, t -> Line.of(t.files())),
        table(19, 2, TrackerTables::groups, t -> Line.of(t.bfds())),
        table(22, 2, TrackerTables::groups, t -> Line.of(t.processes())));
  }

  /** The tables of lines have the same three columns, numbered from {@code first}. */
  private static Table<Line> table(
      int number,
      int first,
      Function<State, List<Tracking>> whose,
      Function<Tracking, List<Line>> which) {
    return new Table<Line>(
            Names.VRRP.then(number, 1),
            state ->
                Rows.nested(
                    whose.apply(state),
                    (tracking, numbers) -> which.apply(tracking).forEach(numbers::add)))
        .column(first, line -> Values.text(line.name))
        .column(first + 1, line -> Values.number(line.weight))
        .column(first + 2, line -> Value.truth(line.reverse));
  }

  private static List<Tracking> instances(State state) {
    return state.configuration().vrrpInstances().stream()
        .map(i -> {
          Tracking t = i.tracking();
          return new Tracking(interfaces(i), t.scripts(), t.files(), t.processes(), t.bfds());
        })
        .toList();
  }

  private static List<Tracking> groups(State state) {
    return state.configuration().syncGroups().stream().map(VrrpSyncGroup::tracking).toList();
  }

  /** Those that an instance tracks besides its own, which it always does. */
  static List<TrackedInterface> interfaces(VrrpInstance of) {
    return of.tracking().interfaces().stream()
        .filter(t -> !t.interfaceName().equals(of.interfaceName()))
        .toList();
  }

  private static List<Line> interfaceLines(Tracking tracking) {
    return tracking.interfaces().stream()
        .map(t -> new Line(t.interfaceName(), t.weight(), t.reverse()))
        .toList();
  }

  private static List<Line> scripts(Tracking tracking) {
    return tracking.scripts().stream()
        .map(t -> new Line(t.script(), t.weight(), t.reverse()))
        .toList();
  }

  private static List<Table<?>> objects() {
    return List.of(scripts(), files(), sessions(), processes());
  }

  private record Script(VrrpScript written, ScriptHealth.Status status) {
    static List<Script> all(State state) {
      return state.configuration().trackers().scripts().stream()
          .map(s -> new Script(s, status(state, s.name())))
          .toList();
    }

    private static ScriptHealth.Status status(State state, String name) {
      return state.now().vrrp().scripts().stream()
          .filter(s -> s.name().equals(name))
          .map(VrrpSnapshot.Script::status)
          .findFirst()
          .orElse(ScriptHealth.Status.UNKNOWN);
    }

    /** 1: not run yet; 5: the same, and it counts as failed. */
    int result() {
      return switch (status) {
        case UP -> 3;
        case DOWN -> 2;
        case UNKNOWN -> written.initFail() ? 5 : 1;
      };
    }
  }

  private static Table<Script> scripts() {
    return new Table<Script>(Names.VRRP.then(9, 1), state -> Rows.numbered(Script.all(state)))
        .column(2, s -> Values.text(s.written.name()))
        .column(3, s -> Values.command(s.written.script()))
        .column(4, s -> Values.number(s.written.interval().toSeconds()))
        .column(5, s -> Values.number(s.written.weight()))
        .column(6, s -> Values.number(s.result()))
        .column(7, s -> Values.gauge(s.written.rise()))
        .column(8, s -> Values.gauge(s.written.fall()))
        .column(9, s -> Value.truth(s.written.reverse()))
        .column(10, s -> Values.program(s.written.script()))
        .column(11, s -> Values.micros(s.written.interval()))
        .column(12, s -> Values.micros(s.written.timeout()));
  }

  /** An object with what the instances say of it; null: none tracks it. */
  private record Tracked<T>(T written, VrrpSnapshot.@Nullable Tracker seen) {
    static <T> Rows<Tracked<T>> all(
        State state, Source source, List<T> written, Function<T, String> name) {
      return Rows.numbered(
          written.stream()
              .map(o -> new Tracked<>(o, state.tracker(source, name.apply(o))))
              .toList());
    }
  }

  private static Table<Tracked<TrackFile>> files() {
    return new Table<Tracked<TrackFile>>(
            Names.VRRP.then(13, 1),
            state ->
                Tracked.all(
                    state, Source.FILE, state.configuration().trackers().files(), TrackFile::name))
        .column(2, f -> Values.text(f.written.name()))
        .column(3, f -> Values.text(f.written.file()))
        .column(4, f -> Values.number(value(f.seen)))
        .column(5, f -> Values.number(f.written.weight()))
        .column(6, f -> Value.truth(f.written.reverse()));
  }

  /** The number in a file, limited to the column's Integer32; 0: it was not read. */
  private static int value(VrrpSnapshot.@Nullable Tracker file) {
    return file != null && file.reading() instanceof TrackerReading.Amount(long value)
        ? Math.clamp(value, Integer.MIN_VALUE, Integer.MAX_VALUE)
        : 0;
  }

  private record Session(BfdInstance written, boolean up) {
    static List<Session> all(State state) {
      return state.configuration().trackers().bfdInstances().stream()
          .filter(b -> b.clients().vrrp())
          .map(b -> new Session(b, isUp(state, b.name())))
          .toList();
    }

    private static boolean isUp(State state, String name) {
      return state.now().bfd().sessions().stream()
          .anyMatch(s -> s.party().name().equals(name) && s.state() == BfdState.UP);
    }
  }

  private static Table<Session> sessions() {
    return new Table<Session>(Names.VRRP.then(18, 1), state -> Rows.numbered(Session.all(state)))
        .column(2, b -> Values.text(b.written.name()))
        .column(3, b -> Values.number(b.up ? 1 : 0))
        .column(4, b -> Values.number(b.written.clients().weight()))
        .column(5, b -> Value.truth(b.written.clients().reverse()));
  }

  private static Table<Tracked<TrackProcess>> processes() {
    return new Table<Tracked<TrackProcess>>(
            Names.VRRP.then(21, 1),
            state ->
                Tracked.all(
                    state,
                    Source.PROCESS,
                    state.configuration().trackers().processes(),
                    TrackProcess::name))
        .column(2, p -> Values.text(p.written.name()))
        .column(3, p -> Values.text(p.written.command().getFirst()))
        .column(
            4,
            p ->
                Values.text(
                    String.join(" ", p.written.command().subList(1, p.written.command().size()))))
        .column(
            5,
            p ->
                Values.number(
                    switch (p.written.match()) {
                      case NONE -> 0;
                      case EXACT -> 1;
                      case PARTIAL -> 2;
                      case INITIAL -> 3;
                    }))
        .column(6, p -> Values.number(p.written.weight()))
        .column(7, p -> Value.truth(p.written.reverse()))
        .column(8, p -> Values.gauge(p.written.quorum()))
        .column(
            9,
            p ->
                Values.number(
                    p.written.quorumMax() == Integer.MAX_VALUE ? -1 : p.written.quorumMax()))
        .column(10, p -> Values.micros(p.written.forkDelay()))
        .column(11, p -> Values.micros(p.written.terminateDelay()))
        .column(12, p -> Value.truth(p.written.fullCommand()))
        .column(13, p -> Values.number(p.seen == null ? 0 : p.seen.processes()))
        .column(
            14, p -> Value.truth(p.seen != null && p.seen.reading() instanceof TrackerReading.Up));
  }
}
