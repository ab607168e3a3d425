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
import dev.sluice.snmp.agentx.SnmpValue;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import dev.sluice.vrrp.machine.ScriptHealth;
import dev.sluice.vrrp.machine.TrackerReading;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Defines the tracker tables of KEEPALIVED-MIB. Four tables list the tracked scripts, files, BFD
 * sessions and processes with their state. The others list the entries in the {@code track_*}
 * blocks of each instance and sync group. Table and column numbers are those of the MIB.
 */
final class TrackerMibTables {
  private TrackerMibTables() {}

  /** An entry of a {@code track_*} block. */
  private record TrackEntry(String name, int weight, boolean reverse) {
    static List<TrackEntry> of(List<TrackedObject> objects) {
      return objects.stream().map(o -> new TrackEntry(o.name(), o.weight(), o.reverse())).toList();
    }
  }

  static List<MibTable<?>> tables() {
    return Stream.concat(lines().stream(), objects().stream()).toList();
  }

  private static List<MibTable<?>> lines() {
    return List.of(
        table(4, 1, TrackerMibTables::instances, TrackerMibTables::interfaceLines),
        table(5, 2, TrackerMibTables::instances, TrackerMibTables::scripts),
        table(12, 2, TrackerMibTables::instances, t -> TrackEntry.of(t.files())),
        table(17, 2, TrackerMibTables::instances, t -> TrackEntry.of(t.bfds())),
        table(20, 2, TrackerMibTables::instances, t -> TrackEntry.of(t.processes())),
        table(14, 1, TrackerMibTables::groups, TrackerMibTables::interfaceLines),
        table(15, 2, TrackerMibTables::groups, TrackerMibTables::scripts),
        table(16, 2, TrackerMibTables::groups, t -> TrackEntry.of(t.files())),
        table(19, 2, TrackerMibTables::groups, t -> TrackEntry.of(t.bfds())),
        table(22, 2, TrackerMibTables::groups, t -> TrackEntry.of(t.processes())));
  }

  /**
   * Defines a table of {@code track_*} entries. All such tables have the columns name, weight and
   * reverse, numbered from {@code first}.
   */
  private static MibTable<TrackEntry> table(
      int number,
      int first,
      Function<MibSnapshot, List<Tracking>> owners,
      Function<Tracking, List<TrackEntry>> which) {
    return new MibTable<TrackEntry>(
            MibRoots.VRRP.append(number, 1),
            state ->
                MibTableRows.nested(
                    owners.apply(state),
                    (tracking, numbers) -> which.apply(tracking).forEach(numbers::add)))
        .column(first, line -> MibValueConverter.text(line.name))
        .column(first + 1, line -> MibValueConverter.number(line.weight))
        .column(first + 2, line -> SnmpValue.truth(line.reverse));
  }

  private static List<Tracking> instances(MibSnapshot state) {
    return state.configuration().vrrpInstances().stream()
        .map(i -> {
          Tracking t = i.tracking();
          return new Tracking(interfaces(i), t.scripts(), t.files(), t.processes(), t.bfds());
        })
        .toList();
  }

  private static List<Tracking> groups(MibSnapshot state) {
    return state.configuration().syncGroups().stream().map(VrrpSyncGroup::tracking).toList();
  }

  /**
   * Returns the interfaces that an instance tracks in addition to its own, which is always tracked.
   */
  static List<TrackedInterface> interfaces(VrrpInstance of) {
    return of.tracking().interfaces().stream()
        .filter(t -> !t.interfaceName().equals(of.interfaceName()))
        .toList();
  }

  private static List<TrackEntry> interfaceLines(Tracking tracking) {
    return tracking.interfaces().stream()
        .map(t -> new TrackEntry(t.interfaceName(), t.weight(), t.reverse()))
        .toList();
  }

  private static List<TrackEntry> scripts(Tracking tracking) {
    return tracking.scripts().stream()
        .map(t -> new TrackEntry(t.script(), t.weight(), t.reverse()))
        .toList();
  }

  private static List<MibTable<?>> objects() {
    return List.of(scripts(), files(), sessions(), processes());
  }

  private record Script(VrrpScript config, ScriptHealth.Status status) {
    static List<Script> all(MibSnapshot state) {
      return state.configuration().trackers().scripts().stream()
          .map(s -> new Script(s, status(state, s.name())))
          .toList();
    }

    private static ScriptHealth.Status status(MibSnapshot state, String name) {
      return state.daemon().vrrp().scripts().stream()
          .filter(s -> s.name().equals(name))
          .map(VrrpSnapshot.Script::status)
          .findFirst()
          .orElse(ScriptHealth.Status.UNKNOWN);
    }

    /**
     * Returns the MIB's result code: 3 for up, 2 for down, 1 if the script has not run yet, and 5
     * if it has not run yet and counts as failed.
     */
    int result() {
      return switch (status) {
        case UP -> 3;
        case DOWN -> 2;
        case UNKNOWN -> config.initFail() ? 5 : 1;
      };
    }
  }

  private static MibTable<Script> scripts() {
    return new MibTable<Script>(
            MibRoots.VRRP.append(9, 1), state -> MibTableRows.numbered(Script.all(state)))
        .column(2, s -> MibValueConverter.text(s.config.name()))
        .column(3, s -> MibValueConverter.command(s.config.script()))
        .column(4, s -> MibValueConverter.number(s.config.interval().toSeconds()))
        .column(5, s -> MibValueConverter.number(s.config.weight()))
        .column(6, s -> MibValueConverter.number(s.result()))
        .column(7, s -> MibValueConverter.gauge(s.config.rise()))
        .column(8, s -> MibValueConverter.gauge(s.config.fall()))
        .column(9, s -> SnmpValue.truth(s.config.reverse()))
        .column(10, s -> MibValueConverter.program(s.config.script()))
        .column(11, s -> MibValueConverter.micros(s.config.interval()))
        .column(12, s -> MibValueConverter.micros(s.config.timeout()));
  }

  /**
   * A tracked object's configuration and state. {@code seen} is null if no instance tracks the
   * object.
   */
  private record Tracked<T>(T config, VrrpSnapshot.@Nullable Tracker seen) {
    static <T> MibTableRows<Tracked<T>> all(
        MibSnapshot state, Source source, List<T> configured, Function<T, String> name) {
      return MibTableRows.numbered(
          configured.stream()
              .map(o -> new Tracked<>(o, state.tracker(source, name.apply(o))))
              .toList());
    }
  }

  private static MibTable<Tracked<TrackFile>> files() {
    return new MibTable<Tracked<TrackFile>>(
            MibRoots.VRRP.append(13, 1),
            state ->
                Tracked.all(
                    state, Source.FILE, state.configuration().trackers().files(), TrackFile::name))
        .column(2, f -> MibValueConverter.text(f.config.name()))
        .column(3, f -> MibValueConverter.text(f.config.file()))
        .column(4, f -> MibValueConverter.number(value(f.seen)))
        .column(5, f -> MibValueConverter.number(f.config.weight()))
        .column(6, f -> SnmpValue.truth(f.config.reverse()));
  }

  /** Returns a tracked file's value, clamped to Integer32, or 0 if the file has not been read. */
  private static int value(VrrpSnapshot.@Nullable Tracker file) {
    return file != null && file.reading() instanceof TrackerReading.FileValue(long value)
        ? Math.clamp(value, Integer.MIN_VALUE, Integer.MAX_VALUE)
        : 0;
  }

  private record Session(BfdInstance config, boolean up) {
    static List<Session> all(MibSnapshot state) {
      return state.configuration().trackers().bfdInstances().stream()
          .filter(b -> b.clients().vrrp())
          .map(b -> new Session(b, isUp(state, b.name())))
          .toList();
    }

    private static boolean isUp(MibSnapshot state, String name) {
      return state.daemon().bfd().sessions().stream()
          .anyMatch(s -> s.party().name().equals(name) && s.state() == BfdState.UP);
    }
  }

  private static MibTable<Session> sessions() {
    return new MibTable<Session>(
            MibRoots.VRRP.append(18, 1), state -> MibTableRows.numbered(Session.all(state)))
        .column(2, b -> MibValueConverter.text(b.config.name()))
        .column(3, b -> MibValueConverter.number(b.up ? 1 : 0))
        .column(4, b -> MibValueConverter.number(b.config.clients().weight()))
        .column(5, b -> SnmpValue.truth(b.config.clients().reverse()));
  }

  private static MibTable<Tracked<TrackProcess>> processes() {
    return new MibTable<Tracked<TrackProcess>>(
            MibRoots.VRRP.append(21, 1),
            state ->
                Tracked.all(
                    state,
                    Source.PROCESS,
                    state.configuration().trackers().processes(),
                    TrackProcess::name))
        .column(2, p -> MibValueConverter.text(p.config.name()))
        .column(3, p -> MibValueConverter.text(p.config.command().getFirst()))
        .column(
            4,
            p ->
                MibValueConverter.text(
                    String.join(" ", p.config.command().subList(1, p.config.command().size()))))
        .column(
            5,
            p ->
                MibValueConverter.number(
                    switch (p.config.match()) {
                      case NONE -> 0;
                      case EXACT -> 1;
                      case PARTIAL -> 2;
                      case INITIAL -> 3;
                    }))
        .column(6, p -> MibValueConverter.number(p.config.weight()))
        .column(7, p -> SnmpValue.truth(p.config.reverse()))
        .column(8, p -> MibValueConverter.gauge(p.config.quorum()))
        .column(
            9,
            p ->
                MibValueConverter.number(
                    p.config.quorumMax() == Integer.MAX_VALUE ? -1 : p.config.quorumMax()))
        .column(10, p -> MibValueConverter.micros(p.config.forkDelay()))
        .column(11, p -> MibValueConverter.micros(p.config.terminateDelay()))
        .column(12, p -> SnmpValue.truth(p.config.fullCommand()))
        .column(13, p -> MibValueConverter.number(p.seen == null ? 0 : p.seen.processes()))
        .column(
            14,
            p -> SnmpValue.truth(p.seen != null && p.seen.reading() instanceof TrackerReading.Up));
  }
}
