/** The kernel from Java: typed, small, no policy. The only module that names the linker. */
module dev.sluice.linux {
  requires static transitive org.jspecify;

  exports dev.sluice.linux;
  exports dev.sluice.linux.bpf;
  exports dev.sluice.linux.loop;
  exports dev.sluice.linux.netlink;
  exports dev.sluice.linux.nftables;
  exports dev.sluice.linux.process;
  exports dev.sluice.linux.socket;
  exports dev.sluice.linux.state;
  exports dev.sluice.linux.thread;
}
