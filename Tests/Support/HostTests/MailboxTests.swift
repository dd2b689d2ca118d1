import Host
import Testing

@Test func `A full mailbox drops messages until it is read`() async {
    let mailbox = Mailbox<Int>(capacity: 2)
    for number in 1...5 { mailbox.post(number) }
    #expect(await mailbox.next() == [1, 2])
    mailbox.post(6)
    #expect(await mailbox.next() == [6])
}
