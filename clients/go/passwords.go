package ringdaemon

import "regexp"

var (
	// Up to the last @ of the word, because people write an @ or / in a password without encoding it. Digits before a / are a port.
	userInfo        = regexp.MustCompile(`(://[^\s:/@]*:)(?:\d*[^\d/\s]\S*|/\S*|\d*)@`)
	secretParameter = regexp.MustCompile(`(?i)([?&;](?:password|passwd|pass|pwd|token|secret|key|api_?key|access_token)=)[^\s&;]+`)
)

// masked hides the passwords of URLs in a text that is shown or logged.
func masked(text string) string {
	return secretParameter.ReplaceAllString(userInfo.ReplaceAllString(text, "${1}***@"), "${1}***")
}
