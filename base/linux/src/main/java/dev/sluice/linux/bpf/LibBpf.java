package dev.sluice.linux.bpf;

import static dev.sluice.linux.Sys.address;
import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Sys;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Bindings for the functions of {@code libbpf.so.1} that {@link BpfObject} needs to load an object
 * file. sluice's packages ship the library next to the JVM's own libraries; otherwise the
 * distribution's copy is used.
 *
 * <p>This class also receives libbpf's log. Messages go to sluice's log, unless the calling thread
 * captures them between {@link #startLogCapture} and {@link #endLogCapture} for an error message.
 * All state is per thread.
 */
final class LibBpf {
  private static final System.Logger LOG = System.getLogger("dev.sluice.linux.bpf");

  private static final SymbolLookup LIBRARY = library();

  private static final CFunction OPEN_MEM = bind("bpf_object__open_mem");
  private static final CFunction LOAD = bind("bpf_object__load");
  private static final CFunction CLOSE = bind("bpf_object__close");
  private static final CFunction NEXT_MAP = bind("bpf_object__next_map");
  private static final CFunction NEXT_PROGRAM = bind("bpf_object__next_program");
  private static final CFunction MAP_NAME = bind("bpf_map__name");
  private static final CFunction MAP_FD = bind("bpf_map__fd");
  private static final CFunction MAP_SET_MAX_ENTRIES = bind("bpf_map__set_max_entries");
  private static final CFunction MAP_REUSE_FD = bind("bpf_map__reuse_fd");
  private static final CFunction MAP_INITIAL_VALUE = bind("bpf_map__initial_value");
  private static final CFunction PROGRAM_NAME = bind("bpf_program__name");
  private static final CFunction PROGRAM_FD = bind("bpf_program__fd");
  private static final CFunction PROGRAM_SET_AUTOLOAD = bind("bpf_program__set_autoload");
  private static final CFunction SET_PRINT = bind("libbpf_set_print");
  private static final CFunction VSNPRINTF = Sys.bind("vsnprintf");

  private static final int LINE_BYTES = 1 << 20;
  private static final ThreadLocal<Context> CONTEXT = ThreadLocal.withInitial(Context::new);

  static {
    installPrint();
  }

  private LibBpf() {}

  /** The memory for one thread's calls, and the messages of its present load. */
  private static final class Context {
    final Arena arena = Arena.ofAuto();
    final Sys.CallState state = Sys.CallState.in(arena);
    final MemorySegment size = arena.allocate(JAVA_LONG);
    @Nullable StringBuilder capturedLog;
  }

  private static SymbolLookup library() {
    Path packaged = Path.of(System.getProperty("java.home"), "lib", "libbpf.so.1");
    try {
      return Files.exists(packaged)
          ? SymbolLookup.libraryLookup(packaged, Arena.global())
          : SymbolLookup.libraryLookup("libbpf.so.1", Arena.global());
    } catch (IllegalArgumentException e) {
      throw new BpfException(
          "cannot load libbpf.so.1, which needs libelf and zlib; install the package libbpf1 (Debian)"
              + " or libbpf (Fedora)",
          e);
    }
  }

  static CFunction bind(String name) {
    return Sys.bind(LIBRARY, name);
  }

  private static void installPrint() {
    MethodHandle print;
    try {
      print =
          MethodHandles.lookup()
              .findStatic(
                  LibBpf.class,
                  "print",
                  MethodType.methodType(
                      int.class, int.class, MemorySegment.class, MemorySegment.class));
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("the method below is gone", e);
    }
    MemorySegment stub =
        Sys.upcall(
            print, FunctionDescriptor.of(JAVA_INT, JAVA_INT, ADDRESS, ADDRESS), Arena.global());
    long _ = SET_PRINT.pointer(CONTEXT.get().state, address(stub));
  }

  /**
   * Receives one log message from libbpf. It must not throw, because an exception in an upcall ends
   * the JVM. {@link #installPrint} finds this method by its name.
   */
  @SuppressWarnings("unused") // called from C
  private static int print(int level, MemorySegment format, MemorySegment arguments) {
    try {
      if (level > 1) {
        // The debug output has thousands of lines per object, which would push sluice's own lines
        // out of a bug report.
        return 0;
      }
      Context context = CONTEXT.get();
      try (Arena arena = Arena.ofConfined()) {
        MemorySegment line = arena.allocate(LINE_BYTES);
        int _ =
            VSNPRINTF.call(
                context.state, address(line), LINE_BYTES, address(format), address(arguments));
        String text = line.getString(0);
        StringBuilder captured = context.capturedLog;
        if (captured != null) {
          captured.append(text);
        } else {
          LOG.log(
              level == 0 ? System.Logger.Level.WARNING : System.Logger.Level.DEBUG,
              text.stripTrailing());
        }
      }
    } catch (Throwable t) {
      LOG.log(System.Logger.Level.WARNING, "a line of libbpf's log was lost", t);
    }
    return 0;
  }

  /**
   * Starts to capture libbpf's warnings and informational messages on this thread, until {@link
   * #endLogCapture} returns them.
   */
  static void startLogCapture() {
    CONTEXT.get().capturedLog = new StringBuilder();
  }

  static String endLogCapture() {
    Context context = CONTEXT.get();
    StringBuilder captured = context.capturedLog;
    context.capturedLog = null;
    return captured == null ? "" : captured.toString();
  }

  /**
   * Opens an object file in memory. Returns null on failure, and {@link #errno} then has the
   * reason.
   */
  static @Nullable MemorySegment open(MemorySegment elf, MemorySegment options) {
    return orNull(
        OPEN_MEM.pointer(CONTEXT.get().state, address(elf), elf.byteSize(), address(options)));
  }

  static int errno() {
    return CONTEXT.get().state.errno();
  }

  /** Loads an opened object into the kernel. Returns 0 or {@code -errno}. */
  static int load(MemorySegment object) {
    return LOAD.call(CONTEXT.get().state, address(object));
  }

  static void close(MemorySegment object) {
    int _ = CLOSE.call(CONTEXT.get().state, address(object));
  }

  /** Returns the map after {@code previous}, or null at the end. Pass NULL to get the first map. */
  static @Nullable MemorySegment nextMap(MemorySegment object, MemorySegment previous) {
    return next(true, object, previous);
  }

  /**
   * Returns the program after {@code previous}, or null at the end. Pass NULL to get the first
   * program.
   */
  static @Nullable MemorySegment nextProgram(MemorySegment object, MemorySegment previous) {
    return next(false, object, previous);
  }

  private static @Nullable MemorySegment next(
      boolean map, MemorySegment object, MemorySegment previous) {
    CFunction next = map ? NEXT_MAP : NEXT_PROGRAM;
    return orNull(next.pointer(CONTEXT.get().state, address(object), address(previous)));
  }

  private static @Nullable MemorySegment orNull(long pointer) {
    return pointer == 0 ? null : MemorySegment.ofAddress(pointer);
  }

  private static String string(long pointer) {
    return MemorySegment.ofAddress(pointer).reinterpret(256).getString(0);
  }

  /**
   * Returns the map's name. For global variables this is the section's name, such as {@code
   * .rodata}.
   */
  static String mapName(MemorySegment map) {
    String text = string(MAP_NAME.pointer(CONTEXT.get().state, address(map)));
    return text.substring(Math.max(0, text.indexOf('.')));
  }

  static String programName(MemorySegment program) {
    return string(PROGRAM_NAME.pointer(CONTEXT.get().state, address(program)));
  }

  static int mapFd(MemorySegment map) {
    return MAP_FD.call(CONTEXT.get().state, address(map));
  }

  static int programFd(MemorySegment program) {
    return PROGRAM_FD.call(CONTEXT.get().state, address(program));
  }

  /** Excludes a program from loading. Call it before the object is loaded. */
  static int disableAutoload(MemorySegment program) {
    return PROGRAM_SET_AUTOLOAD.call(CONTEXT.get().state, address(program), 0);
  }

  static int setMaxEntries(MemorySegment map, int entries) {
    return MAP_SET_MAX_ENTRIES.call(CONTEXT.get().state, address(map), entries);
  }

  static int reuse(MemorySegment map, int fd) {
    return MAP_REUSE_FD.call(CONTEXT.get().state, address(map), fd);
  }

  /**
   * Returns the writable initial contents of a section that becomes a map. Call it before the
   * object is loaded.
   */
  static MemorySegment initialValue(MemorySegment map) {
    Context context = CONTEXT.get();
    long value = MAP_INITIAL_VALUE.pointer(context.state, address(map), address(context.size));
    return MemorySegment.ofAddress(value).reinterpret(context.size.get(JAVA_LONG, 0));
  }
}
