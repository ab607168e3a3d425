package dev.sluice.config.read.global;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.global.GlobalDefs.ChildProcess;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Keyword.Built;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.Word;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** {@code global_defs}: names and priorities of keepalived's processes. */
public final class ProcessKeywords {
  static final Block<Values> NAMES = Block.part();
  static final Block<Values> LOGGING = Block.part();
  static final Block<Values> ROWS = Block.part();

  static {
    NAMES
        .flag("process_names")
        .noEffect()
        .meaning("Renames the processes; sluice is a single process with named threads.");
  }

  public static final Setting<String> PROCESS_NAME =
      NAMES
          .value("process_name", Types.text("NAME", 15))
          .standard("java")
          .meaning(
              "Name of the process for ps, pgrep and killall, 15 characters at most. A daemon that is"
                  + " started as keepalived has that name without this line.");

  static {
    processName("vrrp");
    processName("checker").alias("lvs_process_name");
    processName("bfd");
  }

  public static final Setting<Boolean> CHECKER_LOG_ALL_FAILURES =
      LOGGING
          .value("checker_log_all_failures", Types.optionalBool())
          .byDefault(false)
          .meaning("Log every failed check, not only the first and the last.");

  private static final Setting<String> UMASK =
      ROWS.value("umask", new UmaskType())
          .meaning(
              "Mode mask of scripts, dump files and notify FIFOs, such as 027. sluice's own files"
                  + " and sockets keep their modes.");

  private static final Child VRRP =
      Child.declare("vrrp", Built.YES, "sluice's VRRP thread is real-time where permitted");
  private static final Child CHECKER =
      Child.declare(
          "checker", Built.NO_EFFECT, "checks are threads of the daemon, and have its priority");
  private static final Child BFD =
      Child.declare("bfd", Built.NO_EFFECT, "sluice's BFD thread is real-time where permitted");

  private static final Setting<Integer> MAX_AUTO_PRIORITY =
      ROWS.value("max_auto_priority", Types.optional(Types.integer(-1, 99), 99))
          .byDefault(0)
          .noEffect()
          .meaning(
              "Highest real-time priority to switch to when timers run late; sluice's"
                  + " VRRP and BFD threads are real-time from the start, where permitted.");

  private static final Setting<Integer> MIN_AUTO_PRIORITY_DELAY =
      ROWS.value("min_auto_priority_delay", Types.integer(1, 10_000_000))
          .byDefault(1_000_000)
          .noEffect()
          .meaning(
              "Timer delay that triggers max_auto_priority, in microseconds; sluice needs none.");

  private static final Setting<Long> RANDOM_SEED =
      ROWS.value("random_seed", Types.longInteger(0, 0xffffffffL), ProcessKeywords::seed)
          .standard("the time")
          .meaning("Seed of ${_RANDOM}.");

  private ProcessKeywords() {}

  static GlobalDefs.Processes build(Values global) {
    return new GlobalDefs.Processes(
        global.find(PROCESS_NAME),
        global.find(UMASK),
        VRRP.build(global),
        CHECKER.build(global),
        BFD.build(global),
        global.get(MAX_AUTO_PRIORITY),
        Duration.ofNanos(global.get(MIN_AUTO_PRIORITY_DELAY) * 1000L),
        global.find(RANDOM_SEED),
        global.get(CHECKER_LOG_ALL_FAILURES));
  }

  private static Setting<String> processName(String process) {
    return NAMES
        .value(process + "_process_name", Types.text("NAME", 15))
        .noEffect()
        .standard("keepalived")
        .meaning("Name of the " + process + " process; sluice is a single process.");
  }

  /** The rows that each process has. */
  private record Child(
      Setting<Integer> nice,
      Setting<Boolean> noSwap,
      Setting<Integer> realTime,
      Setting<Long> limit,
      Setting<List<Integer>> cpus) {
    /**
     * Declares them.
     *
     * @param instead why priorities and limits have no effect
     */
    static Child declare(String name, Built scheduling, String instead) {
      boolean acts = scheduling == Built.YES;
      String why = "; " + instead + ".";
      return new Child(
          ROWS.value(name + "_priority", Types.integer(-20, 19))
              .byDefault(0)
              .noEffect()
              .meaning("Nice value of the " + name + " process" + why),
          ROWS.flag(name + "_no_swap")
              .as(scheduling)
              .meaning(
                  "Keep the process in memory"
                      + (acts ? "." : "; sluice is one process, so use vrrp_no_swap.")),
          ROWS.value(name + "_rt_priority", new Clamped(1, 99))
              .byDefault(0)
              .standard("off")
              .as(scheduling)
              .absentIsError()
              .meaning("Real-time priority" + (acts ? "." : why)),
          ROWS.value(name + "_rlimit_rttime", Types.longInteger(1, Long.MAX_VALUE / 2))
              .byDefault(10_000L)
              .alias(name + "_rlimit_rtime")
              .noEffect()
              .meaning(
                  "CPU limit under real-time scheduling, in microseconds; it would end all of"
                      + " sluice, which is one process."),
          ROWS.value(name + "_cpu_affinity", Types.integers(0, 4095))
              .standard("all")
              .as(scheduling)
              .absentIsError()
              .meaning(
                  "CPUs to run on"
                      + (acts ? "." : "; sluice is one process, so use systemd's CPUAffinity.")));
    }

    ChildProcess build(Values global) {
      return new ChildProcess(
          global.get(nice),
          global.get(noSwap),
          global.get(realTime),
          global.get(limit),
          global.concat(cpus));
    }
  }

  private static Long seed(Values global, Long seed, Args args) {
    args.context().reader().seed(seed);
    return seed;
  }

  /** A number; outside its range the nearest end counts, with a message. */
  private record Clamped(int least, int most) implements ValueType<Integer> {
    @Override
    public String syntax() {
      return least + ".." + most;
    }

    @Override
    public @Nullable Integer read(Args args) {
      Word word = args.require("a number " + syntax());
      Long value =
          word == null ? null : Types.integer(args, word, Integer.MIN_VALUE, Integer.MAX_VALUE);
      if (word == null || value == null) {
        return null;
      }
      if (value < least || value > most) {
        int end = value < least ? least : most;
        args.diagnostics()
            .error(
                word.at(),
                "out-of-range",
                args.subject() + ": " + value + " is outside " + syntax(),
                end + " is used",
                "");
        return end;
      }
      return value.intValue();
    }

    @Override
    public List<String> accepted() {
      return List.of(Integer.toString(least), Integer.toString(most));
    }

    @Override
    public List<String> refused() {
      return List.of(Integer.toString(least - 1), Integer.toString(most + 1), "x");
    }
  }
}
