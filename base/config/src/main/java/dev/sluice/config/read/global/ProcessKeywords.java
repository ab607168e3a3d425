package dev.sluice.config.read.global;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.global.GlobalDefs.ChildProcess;
import dev.sluice.config.table.Keyword.Support;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of {@code global_defs} for the names, priorities and limits of keepalived's
 * processes, and builds their model. sluice is a single process, so many of them are accepted but
 * have no effect.
 */
public final class ProcessKeywords {
  static final KeywordTable<ParsedValues> PROCESS_NAME_KEYWORDS = KeywordTable.part();
  static final KeywordTable<ParsedValues> LOGGING_KEYWORDS = KeywordTable.part();
  static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();

  static {
    PROCESS_NAME_KEYWORDS
        .flag("process_names")
        .noEffect()
        .meaning("Renames the processes; sluice is a single process with named threads.");
  }

  public static final Setting<String> PROCESS_NAME =
      PROCESS_NAME_KEYWORDS
          .value("process_name", ValueTypes.text("NAME", 15))
          .defaultText("java")
          .meaning(
              "Name of the process for ps, pgrep and killall, 15 characters at most. A daemon that is"
                  + " started as keepalived has that name without this line.");

  static {
    declareProcessName("vrrp");
    declareProcessName("checker").alias("lvs_process_name");
    declareProcessName("bfd");
  }

  public static final Setting<Boolean> CHECKER_LOG_ALL_FAILURES =
      LOGGING_KEYWORDS
          .value("checker_log_all_failures", ValueTypes.optionalBool())
          .byDefault(false)
          .meaning("Log every failed check, not only the first and the last.");

  private static final Setting<String> UMASK =
      KEYWORDS
          .value("umask", new UmaskType())
          .meaning(
              "Mode mask of scripts, dump files and notify FIFOs, such as 027. sluice's own files"
                  + " and sockets keep their modes.");

  private static final ChildProcessKeywords VRRP =
      ChildProcessKeywords.declare(
          "vrrp", Support.YES, "sluice's VRRP thread is real-time where permitted");
  private static final ChildProcessKeywords CHECKER =
      ChildProcessKeywords.declare(
          "checker", Support.NO_EFFECT, "checks are threads of the daemon, and have its priority");
  private static final ChildProcessKeywords BFD =
      ChildProcessKeywords.declare(
          "bfd", Support.NO_EFFECT, "sluice's BFD thread is real-time where permitted");

  private static final Setting<Integer> MAX_AUTO_PRIORITY =
      KEYWORDS
          .value("max_auto_priority", ValueTypes.optional(ValueTypes.integer(-1, 99), 99))
          .byDefault(0)
          .noEffect()
          .meaning(
              "Highest real-time priority to switch to when timers run late; sluice's"
                  + " VRRP and BFD threads are real-time from the start, where permitted.");

  private static final Setting<Integer> MIN_AUTO_PRIORITY_DELAY =
      KEYWORDS
          .value("min_auto_priority_delay", ValueTypes.integer(1, 10_000_000))
          .byDefault(1_000_000)
          .noEffect()
          .meaning(
              "Timer delay that triggers max_auto_priority, in microseconds; sluice needs none.");

  private static final Setting<Long> RANDOM_SEED =
      KEYWORDS
          .value(
              "random_seed",
              ValueTypes.longInteger(0, 0xffffffffL),
              ProcessKeywords::applyRandomSeed)
          .defaultText("the time")
          .meaning("Seed of the random numbers that ${_RANDOM} inserts into the file.");

  private ProcessKeywords() {}

  static GlobalDefs.Processes build(ParsedValues global) {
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

  private static Setting<String> declareProcessName(String process) {
    return PROCESS_NAME_KEYWORDS
        .value(process + "_process_name", ValueTypes.text("NAME", 15))
        .noEffect()
        .defaultText("keepalived")
        .meaning("Name of the " + process + " process; sluice is a single process.");
  }

  /**
   * The keywords that exist once for each of keepalived's child processes (VRRP, checker and BFD).
   */
  private record ChildProcessKeywords(
      Setting<Integer> nice,
      Setting<Boolean> noSwap,
      Setting<Integer> realTime,
      Setting<Long> limit,
      Setting<List<Integer>> cpus) {
    /**
     * Declares the keywords of one child process, with its name as their prefix.
     *
     * @param scheduling whether sluice implements the keywords for swapping, real-time priority and
     *     CPU affinity
     * @param noEffectReason the explanation, for the manual, of why a priority has no effect
     */
    static ChildProcessKeywords declare(String name, Support scheduling, String noEffectReason) {
      boolean hasEffect = scheduling == Support.YES;
      String why = "; " + noEffectReason + ".";
      return new ChildProcessKeywords(
          KEYWORDS
              .value(name + "_priority", ValueTypes.integer(-20, 19))
              .byDefault(0)
              .noEffect()
              .meaning("Nice value of the " + name + " process" + why),
          KEYWORDS
              .value(name + "_no_swap", hasEffect ? onUnlessOff() : ValueTypes.flag())
              .defaultText(hasEffect ? "on, up to a limit" : "off")
              .withSupport(scheduling)
              .meaning(
                  "Keep the process in memory"
                      + (hasEffect
                          ? ", however large it is, so that a lack of memory cannot delay adverts. Only sluice knows `off`."
                          : "; sluice is one process, so use vrrp_no_swap.")),
          KEYWORDS
              .value(name + "_rt_priority", new ClampedIntegerType(1, 99))
              .byDefault(0)
              .defaultText(hasEffect ? "real-time where permitted" : "off")
              .withSupport(scheduling)
              .absentIsError()
              .meaning("Real-time priority" + (hasEffect ? " of the VRRP thread." : why)),
          KEYWORDS
              .value(name + "_rlimit_rttime", ValueTypes.longInteger(1, Long.MAX_VALUE / 2))
              .byDefault(10_000L)
              .alias(name + "_rlimit_rtime")
              .noEffect()
              .meaning(
                  "CPU limit under real-time scheduling, in microseconds; it would end all of"
                      + " sluice, which is one process."),
          KEYWORDS
              .value(name + "_cpu_affinity", ValueTypes.integers(0, 4095))
              .defaultText("all")
              .withSupport(scheduling)
              .absentIsError()
              .meaning(
                  "CPUs to run on"
                      + (hasEffect
                          ? ", for the VRRP thread; one or more numbers."
                          : "; sluice is one process, so use systemd's CPUAffinity.")));
    }

    /** keepalived ignores any word after the keyword, so other words are no error. */
    private static ValueType<Boolean> onUnlessOff() {
      return ValueTypes.map(
          ValueTypes.optional(ValueTypes.text("off"), ""),
          word -> !Set.of("off", "false", "no").contains(word));
    }

    ChildProcess build(ParsedValues global) {
      return new ChildProcess(
          global.get(nice),
          global.find(noSwap),
          global.get(realTime),
          global.get(limit),
          global.concat(cpus));
    }
  }

  private static Long applyRandomSeed(ParsedValues global, Long seed, LineArguments args) {
    args.context().reader().seed(seed);
    return seed;
  }

  /** Parses an integer. A value outside the range is reported and replaced by the nearest limit. */
  private record ClampedIntegerType(int min, int max) implements ValueType<Integer> {
    @Override
    public String syntax() {
      return min + ".." + max;
    }

    @Override
    public @Nullable Integer read(LineArguments args) {
      ConfigToken word = args.require("a number " + syntax());
      Long value =
          word == null
              ? null
              : ValueTypes.integer(args, word, Integer.MIN_VALUE, Integer.MAX_VALUE);
      if (word == null || value == null) {
        return null;
      }
      if (value < min || value > max) {
        int end = value < min ? min : max;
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
    public List<String> validExamples() {
      return List.of(Integer.toString(min), Integer.toString(max));
    }

    @Override
    public List<String> invalidExamples() {
      return List.of(Integer.toString(min - 1), Integer.toString(max + 1), "x");
    }
  }
}
