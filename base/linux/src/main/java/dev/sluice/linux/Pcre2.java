package dev.sluice.linux;

import static dev.sluice.linux.Sys.address;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Matches regular expressions with the system's PCRE2 library, which keepalived also uses, so that
 * the patterns of HTTP health checks behave the same. The library is loaded on first use. A pattern
 * is compiled for each search, so no native memory outlives a call. Any thread may search; searches
 * run one at a time.
 *
 * <p>PCRE2's match limit starts again at each start position in the subject, and so does not bound
 * a whole search. This class therefore tries the start positions in slices, and checks the thread's
 * CPU time between two slices.
 */
public final class Pcre2 {
  /** The compile options of pcre2.h, by keepalived's names. */
  public static final Map<String, Integer> OPTIONS =
      Map.ofEntries(
          Map.entry("allow_empty_class", 0x1),
          Map.entry("alt_bsux", 0x2),
          Map.entry("auto_callout", 0x4),
          Map.entry("caseless", 0x8),
          Map.entry("dollar_endonly", 0x10),
          Map.entry("dotall", 0x20),
          Map.entry("dupnames", 0x40),
          Map.entry("extended", 0x80),
          Map.entry("firstline", 0x100),
          Map.entry("match_unset_backref", 0x200),
          Map.entry("multiline", 0x400),
          Map.entry("never_ucp", 0x800),
          Map.entry("never_utf", 0x1000),
          Map.entry("no_auto_capture", 0x2000),
          Map.entry("no_auto_possess", 0x4000),
          Map.entry("no_dotstar_anchor", 0x8000),
          Map.entry("no_start_optimize", 0x10000),
          Map.entry("ucp", 0x20000),
          Map.entry("ungreedy", 0x40000),
          Map.entry("utf", 0x80000),
          Map.entry("never_backslash_c", 0x100000),
          Map.entry("alt_circumflex", 0x200000),
          Map.entry("alt_verbnames", 0x400000),
          Map.entry("use_offset_limit", 0x800000),
          Map.entry("literal", 0x2000000),
          Map.entry("anchored", 0x80000000));

  private static final int FIRSTLINE = 0x100;
  private static final int NO_JIT = 0x2000;
  private static final int UTF = 0x80000;
  private static final int USE_OFFSET_LIMIT = 0x800000;
  private static final int NO_UTF_CHECK = 0x40000000;
  private static final int ANCHORED = 0x80000000;
  private static final int JIT_COMPLETE = 1;
  private static final int INFO_ALLOPTIONS = 0;
  private static final int INFO_FIRSTCODETYPE = 6;
  private static final int STARTS_LINE = 2;
  private static final int ERROR_NOMATCH = -1;
  private static final int ERROR_JIT_STACKLIMIT = -46;
  private static final int ERROR_MATCHLIMIT = -47;

  /**
   * The limit of matching steps for a whole slice. PCRE2 allows this many for each start position
   * by default.
   */
  private static final int MATCH_LIMIT = 10_000_000;

  private static final int MAX_SLICE_POSITIONS = 256;
  private static final long MAX_CPU_NANOS = 200_000_000;
  private static final int MAX_HEAP_KIB = 32 * 1024;
  private static final int MESSAGE_BYTES = 256;

  private static @Nullable Pcre2 loaded;

  private final SymbolLookup library;
  private final Map<String, CFunction> functions = new HashMap<>();

  /** The result of a search. */
  public sealed interface Result {
    /** The first match begins at this byte. */
    record Found(long offset) implements Result {}

    /** There is no match. */
    record NotFound() implements Result {}

    /** The search reached the limit of steps, time or memory. */
    record TooCostly() implements Result {}

    /** The pattern does not compile, or the library is missing. */
    record Unusable(String reason) implements Result {}
  }

  private Pcre2() {
    library = SymbolLookup.libraryLookup("libpcre2-8.so.0", Arena.global());
  }

  /**
   * Searches for the first match.
   *
   * @param options keys of {@link #OPTIONS}
   * @param from the offset at which the search begins
   */
  public static synchronized Result search(
      String pattern, List<String> options, byte[] subject, int from) {
    if (loaded == null) {
      try {
        loaded = new Pcre2();
      } catch (IllegalArgumentException _) {
        return new Result.Unusable("libpcre2-8.so.0 is missing (package libpcre2-8-0 or pcre2)");
      }
    }
    int flags = USE_OFFSET_LIMIT;
    for (String option : options) {
      flags |= OPTIONS.getOrDefault(option, 0);
    }
    try (Arena arena = Arena.ofConfined()) {
      return loaded.compileAndMatch(arena, pattern, flags, subject, from);
    }
  }

  private Result compileAndMatch(Arena arena, String source, int flags, byte[] subject, int from) {
    byte[] pattern = LosslessUtf8.bytes(source);
    Sys.CallState state = ThreadBuffers.current().errno;
    MemorySegment error = arena.allocate(JAVA_INT);
    MemorySegment offset = arena.allocate(JAVA_LONG);
    long code =
        function("compile")
            .pointer(
                state,
                copy(arena, pattern),
                pattern.length,
                flags,
                address(error),
                address(offset),
                0);
    if (code == 0) {
      MemorySegment text = arena.allocate(MESSAGE_BYTES);
      int _ =
          function("get_error_message")
              .call(state, error.get(JAVA_INT, 0), address(text), MESSAGE_BYTES);
      return new Result.Unusable(text.getString(0) + " at offset " + offset.get(JAVA_LONG, 0));
    }
    long data = function("match_data_create").pointer(state, 1, 0);
    long context = function("match_context_create").pointer(state, 0);
    try {
      if (data == 0 || context == 0) {
        return new Result.TooCostly();
      }
      int _ = function("set_heap_limit").call(state, context, MAX_HEAP_KIB);
      // If JIT compilation fails, PCRE2's interpreter does the matching.
      int _ = from > subject.length ? 0 : function("jit_compile").call(state, code, JIT_COMPLETE);
      // Verbs such as (*COMMIT), and \G, depend on where a search begins.
      boolean unsliced = source.contains("(*") || source.contains("\\G");
      int status = match(arena, new Matching(code, data, context), unsliced, subject, from);
      if (status >= 0) {
        long offsets = function("get_ovector_pointer").pointer(state, data);
        return new Result.Found(
            MemorySegment.ofAddress(offsets).reinterpret(Long.BYTES).get(JAVA_LONG, 0));
      }
      return status == ERROR_NOMATCH ? new Result.NotFound() : new Result.TooCostly();
    } finally {
      int _ = function("match_context_free").call(state, context);
      int _ = function("match_data_free").call(state, data);
      int _ = function("code_free").call(state, code);
    }
  }

  /** The addresses of a compiled pattern, its match data and its match context. */
  private record Matching(long code, long data, long context) {}

  private int match(Arena arena, Matching matching, boolean unsliced, byte[] given, int from) {
    Sys.CallState state = ThreadBuffers.current().errno;
    int options = info(arena, matching.code, INFO_ALLOPTIONS);
    boolean utf = (options & UTF) != 0;
    boolean once = unsliced || (options & (ANCHORED | FIRSTLINE)) != 0;
    boolean byLine = info(arena, matching.code, INFO_FIRSTCODETYPE) == STARTS_LINE;
    // Replace invalid UTF-8, because a stray byte or a truncated character must not decide a health
    // check.
    byte[] subject =
        utf ? new String(given, StandardCharsets.UTF_8).getBytes(StandardCharsets.UTF_8) : given;
    long text = copy(arena, subject);
    long deadline = KernelClocks.threadCpuNanos() + MAX_CPU_NANOS;
    int flags = NO_UTF_CHECK;
    int width = once ? 1 : MAX_SLICE_POSITIONS;
    int start = from;
    while (start <= subject.length) {
      if (utf && start < subject.length && (subject[start] & 0xc0) == 0x80) {
        start++; // inside a character
        continue;
      }
      int last = once ? subject.length : Math.min(subject.length, start + width - 1);
      while (byLine && last < subject.length && subject[last] != '\n') {
        // Extend the slice to the end of the line, or a leading .* would rescan the line for each
        // slice.
        last++;
      }
      int _ = function("set_offset_limit").call(state, matching.context, last);
      int _ = function("set_match_limit").call(state, matching.context, MATCH_LIMIT / width);
      int status =
          function("match")
              .call(
                  state,
                  matching.code,
                  text,
                  subject.length,
                  start,
                  flags,
                  matching.data,
                  matching.context);
      if (status == ERROR_NOMATCH) {
        start = last + 1;
        width = Math.min(MAX_SLICE_POSITIONS, 2 * width);
      } else if (status == ERROR_JIT_STACKLIMIT) {
        flags |= NO_JIT;
      } else if (status == ERROR_MATCHLIMIT && width > 1) {
        width = Math.max(1, width / 16);
      } else {
        return status;
      }
      if (start <= subject.length && KernelClocks.threadCpuNanos() > deadline) {
        return ERROR_MATCHLIMIT;
      }
    }
    return ERROR_NOMATCH;
  }

  private int info(Arena arena, long code, int what) {
    MemorySegment result = arena.allocate(JAVA_INT);
    int _ =
        function("pattern_info").call(ThreadBuffers.current().errno, code, what, address(result));
    return result.get(JAVA_INT, 0);
  }

  private CFunction function(String name) {
    return functions.computeIfAbsent(name, _ -> Sys.bind(library, "pcre2_" + name + "_8"));
  }

  private static long copy(Arena arena, byte[] bytes) {
    return address(arena.allocate(bytes.length + 1L).copyFrom(MemorySegment.ofArray(bytes)));
  }
}
