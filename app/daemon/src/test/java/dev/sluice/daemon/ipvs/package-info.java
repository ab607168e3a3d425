@NullMarked
package dev.sluice.daemon.ipvs;

import org.jspecify.annotations.NullMarked;
