using HyperToken.Operations;

namespace HyperToken.Tests.Inspection;

public sealed class EnvironmentHealthTests
{
    [Theory]
    [InlineData(90, 15, null)]
    [InlineData(90, 13, "expires at")]
    [InlineData(6, 3, null)]
    [InlineData(6, 1, "expires at")]
    [InlineData(90, -1, "has expired")]
    public void A_certificate_should_be_reported_when_its_renewal_is_overdue(int validDays, int daysLeft, string? said)
    {
        var end = DateTimeOffset.UnixEpoch.AddDays(daysLeft);

        var trouble = new CertificateDates("cert.pem", end.AddDays(-validDays), end).ProblemAt(DateTimeOffset.UnixEpoch);

        Assert.Equal(said, trouble?.Substring("Its certificate ".Length, said?.Length ?? 1));
    }
}
