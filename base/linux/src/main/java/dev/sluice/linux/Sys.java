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
 * The one place that talks to the linker. Public for the sibling package only: the module exports
 * nothing that needs it.
 *
 * <p><b>One shape for all functions.</b> Linking a new combination of argument types takes the JDK
 * 4 to 35 ms, one that it knows next to nothing. So every function is called with seven longs and
 * answers with one. The calling conventions of x86-64 (System V) and AArch64 permit it: a function
 * looks at none but its own arguments, reads an {@code int} from the lower half of its register and
 * leaves its result there; with variadic functions it is the same on Linux.
 *
 * <p><b>Memory.</b> A call keeps the arena of its {@link CallState} open and reachable, and nothing
 * else: an address is a number. So memory of a call that may wait while another thread closes it
 * comes from the arena of the call's state. Other memory is closed by the thread that calls; where
 * the garbage collector may free it, {@link #keeping} holds it.
 */
public final class Sys {
  private static final Linker LINKER = Linker.nativeLinker();
  private static final StructLayout STATE = Linker.Option.captureStateLayout();
  private static final VarHandle ERRNO = STATE.varHandle(groupElement("errno"));

  /** (address of the function, call state, seven arguments). */
  private static final MethodHandle CALL =
      LINKER.downcallHandle(
          FunctionDescriptor.of(
              JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG,
              JAVA_LONG),
          Linker.Option.captureCallState("errno"));

  private Sys() {}

  /**
   * The memory in which a thread's calls leave errno: one per owner (a loop, a socket), never one
   * per call.
   */
  public record CallState(MemorySegment state) {
    /** A fresh one that lives as long as the arena. */
    public static CallState in(Arena arena) {
      return new CallState(arena.allocate(STATE));
    }

    /** The errno that the last call left. */
    public int errno() {
      return (int) ERRNO.get(state, 0L);
    }

    /** The kernel's own convention: a result, or {@code -errno}. */
    public long or(long result) {
      return result < 0 ? -errno() : result;
    }

    /** A result, or the exception that names the call. */
    public long orThrow(long result, String call, String attempt) {
      if (result < 0) {
        throw new SyscallException(call, errno(), attempt);
      }
      return result;
    }
  }

  /** A function of the C library. */
  public static CFunction bind(String name) {
    return bind(LINKER.defaultLookup(), name);
  }

  /** A function that not every C library has; null: this one does not. */
  public static @Nullable CFunction bindIfPresent(String name) {
    return LINKER.defaultLookup().find(name).map(CFunction::new).orElse(null);
  }

  /** A function of another library. */
  public static CFunction bind(SymbolLookup library, String name) {
    return new CFunction(library.findOrThrow(name));
  }

  /**
   * The address of memory, for a call.
   *
   * @throws IllegalArgumentException it is on Java's heap
   * @throws IllegalStateException its arena is closed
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

  /** A call's result; the memory that it used was reachable until now. */
  public static int keeping(MemorySegment memory, int result) {
    try {
      return result;
    } finally {
      Reference.reachabilityFence(memory);
    }
  }

  /** The result register of the function at this address. */
  static long call(
      MemorySegment code, CallState errno, long a, long b, long c, long d, long e, long f, long g) {
    try {
      return (long) CALL.invokeExact(code, errno.state, a, b, c, d, e, f, g);
    } catch (RuntimeException | Error t) {
      throw t;
    } catch (Throwable t) {
      throw new AssertionError("a downcall threw", t);
    }
  }

  /** A Java method as a C function pointer; an exception in it would end the JVM. */
  public static MemorySegment upcall(MethodHandle target, FunctionDescriptor type, Arena arena) {
    return LINKER.upcallStub(target, type, arena);
  }
}
