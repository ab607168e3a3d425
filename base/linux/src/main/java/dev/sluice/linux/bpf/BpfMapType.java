package dev.sluice.linux.bpf;

/**
 * The BPF map types that sluice uses, each with its value in the kernel's {@code enum
 * bpf_map_type}.
 */
public enum BpfMapType {
  HASH(1),
  ARRAY(2),
  PROG_ARRAY(3),
  PERCPU_ARRAY(6),
  LRU_HASH(9),
  LPM_TRIE(11),
  ARRAY_OF_MAPS(12),
  RINGBUF(27);

  private final int number;

  BpfMapType(int number) {
    this.number = number;
  }

  /** The kernel's number. */
  public int number() {
    return number;
  }
}
