/** Finds netfilter rules for addresses whose packets bypass it. */
@org.jspecify.annotations.NullMarked
package dev.sluice.diagnose.firewall;
