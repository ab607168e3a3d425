/** LVS without a kernel: services, real servers, schedulers, and the contract of a plane. */
module dev.sluice.lvs {
  requires transitive dev.sluice.config;
  requires transitive dev.sluice.linux;
  requires static transitive org.jspecify;

  exports dev.sluice.lvs;
  exports dev.sluice.lvs.connection;
  exports dev.sluice.lvs.pool;
  exports dev.sluice.lvs.scheduler;
  exports dev.sluice.lvs.symptom;
}
