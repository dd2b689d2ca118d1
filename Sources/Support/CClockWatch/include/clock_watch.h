#ifndef MARTLET_CLOCK_WATCH_H
#define MARTLET_CLOCK_WATCH_H

// How often the calling thread has read one of the system's clocks.
unsigned long martlet_clock_reads(void);

#endif
