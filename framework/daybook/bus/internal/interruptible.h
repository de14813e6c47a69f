#ifndef DAYBOOK_BUS_INTERNAL_INTERRUPTIBLE_H_
#define DAYBOOK_BUS_INTERNAL_INTERRUPTIBLE_H_

namespace daybook::bus::internal {

// A Consumer that also has this interface can be polled with long timeouts, because other threads can end the wait.
class Interruptible {
 public:
  virtual ~Interruptible() = default;

  // Makes the current Poll, or else the next one, return without waiting. No record is lost. From any thread.
  virtual void Interrupt() = 0;
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_INTERRUPTIBLE_H_
