/** The tables that ipvsadm works on: its own rules as an immutable value, and the kernel's. */
@NullMarked
package dev.sluice.daemon.ipvs.table;

import org.jspecify.annotations.NullMarked;
