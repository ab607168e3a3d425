package dev.sluice.linux;

import static java.lang.foreign.MemoryLayout.PathElement.groupElement;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.foreign.SymbolLookup;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.VarHandle;
import java.lang.ref.Reference;
import org.jspecify.annotations.Nullable;

/**
 * The gateway to native code. It binds C functions as {@link CFunction} objects, and is the only
 * class that uses the JDK's {@link Linker}. It is public only for the other packages of this
 * module; no exported API requires it.
 *
 * <p><b>One signature for all functions.</b> The JDK needs 4 to 35 ms to link a new combination of
 * argument types, and almost no time for one that it already knows. Every function is therefore
 * called with seven longs and returns one long. The calling conventions of x86-64 (System V) and
 * AArch64 permit this: a function ignores surplus arguments, reads an {@code int} from the lower
 * half of its register, and returns an {@code int} in the same way. On Linux this also holds for
 * variadic functions.
 *
 * <p><b>Memory.</b> Pointers are passed as plain numbers, so the JDK does not protect the memory
 * behind them. A call keeps only the arena of its {@link CallState} open and reachable. If a call
 * may block while another thread closes its memory, that memory must come from the same arena as
 * the call state. Any other memory must be closed by the calling thread. If the garbage collector
 * could free the memory, wrap the call in {@link #keepReachable}.
 */
public final class Sys {
  private static final Linker LINKER = Linker.nativeLinker();
  private static final StructLayout STATE = Linker.Option.captureStateLayout();
  private static final VarHandle ERRNO = STATE.varHandle(groupElement("errno"));

  /**
   * The downcall handle for all functions. Its arguments are the function's address, the call
   * state, and seven longs.
   */
  private static final MethodHandle CALL =
      LINKER.downcallHandle(
          FunctionDescriptor.of(
              JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG,
              JAVA_LONG),
          Linker.Option.captureCallState("errno"));

  private Sys() {}

  /**
   * The native memory in which a call stores errno. Each owner, such as a thread, an event loop or
   * a socket, allocates one and reuses it for all calls.
   */
  public record CallState(MemorySegment state) {
    /** Allocates a call state that lives as long as the arena. */
    public static CallState in(Arena arena) {
      return new CallState(arena.allocate(STATE));
    }

    /** The errno that the last call left. */
    public int errno() {
      return (int) ERRNO.get(state, 0L);
    }

    /**
     * Returns the result, or {@code -errno} if the result is negative, which is the kernel's own
     * convention.
     */
    public long orNegativeErrno(long result) {
      return result < 0 ? -errno() : result;
    }

    /**
     * Returns the result, or throws a {@link SyscallException} that names the call if the result is
     * negative.
     */
    public long orThrow(long result, String call, String attempt) {
      if (result < 0) {
        throw new SyscallException(call, errno(), attempt);
      }
      return result;
    }
  }

  /** Binds a function of the C library. */
  public static CFunction bind(String name) {
    return bind(LINKER.defaultLookup(), name);
  }

  /** Binds a function that not every C library has. Returns null if the function is missing. */
  public static @Nullable CFunction bindIfPresent(String name) {
    return LINKER.defaultLookup().find(name).map(code -> new CFunction(name, code)).orElse(null);
  }

  /** Binds a function of another library. */
  public static CFunction bind(SymbolLookup library, String name) {
    return new CFunction(name, library.findOrThrow(name));
  }

  /**
   * Returns the address of native memory, to pass as a pointer argument.
   *
   * @throws IllegalArgumentException if the memory is on the Java heap
   * @throws IllegalStateException if the memory's arena is closed
   */
  public static long address(MemorySegment memory) {
    if (!memory.isNative()) {
      throw new IllegalArgumentException("a C function cannot use the memory of Java's heap");
    }
    if (!memory.scope().isAlive()) {
      throw new IllegalStateException("a C function would use memory that is closed");
    }
    return memory.address();
  }

  /**
   * Returns the result of a call unchanged, and keeps the garbage collector from freeing the call's
   * memory before this point.
   */
  public static int keepReachable(MemorySegment memory, int result) {
    try {
      return result;
    } finally {
      Reference.reachabilityFence(memory);
    }
  }

  /** Calls a function and returns its result register. */
  static long call(
      CFunction function, CallState errno, long a, long b, long c, long d, long e, long f, long g) {
    SyscallInterceptor interceptor = SyscallInterceptor.installed;
    int failure = interceptor == null ? 0 : interceptor.before(function.name(), a, b);
    if (failure != 0) {
      ERRNO.set(errno.state, 0L, failure);
      return -1;
    }
    try {
      long result = (long) CALL.invokeExact(function.code(), errno.state, a, b, c, d, e, f, g);
      if (interceptor != null) {
        interceptor.after(function.name(), a, b, result);
      }
      return result;
    } catch (RuntimeException | Error t) {
      throw t;
    } catch (Throwable t) {
      throw new AssertionError("a downcall threw", t);
    }
  }

  /**
   * Wraps a Java method as a C function pointer. The method must not throw, because an exception
   * would terminate the JVM.
   */
  public static MemorySegment upcall(MethodHandle target, FunctionDescriptor type, Arena arena) {
    return LINKER.upcallStub(target, type, arena);
  }
}
